// Merges every host's report on the virtual addresses, and renders `ts show address`.

import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { VirtualAddressDocument, VirtualAddressesDocument } from '../../api/virtual-addresses.js';
import type { Style } from '../terminal/style.js';
import { formatAge } from './age.js';
import { renderTextTable } from './text-table.js';

export interface VirtualAddressView {
  readonly group: string;
  readonly address: string;
  /** The expected holder; null if there is no master. */
  readonly should_be_at: string | null;
  /** The actual holders. */
  readonly is_at: readonly string[];
  readonly held_seconds: number | null;
  readonly lifetime_seconds: number | null;
  /** Other hosts that see the address at the holder's MAC address. */
  readonly confirmed_by: readonly string[];
  readonly is_ok: boolean;
  readonly problems: readonly string[];
}

export interface VirtualAddressResponses {
  readonly answers: readonly VirtualAddressesDocument[];
  /** Monitors that did not respond. */
  readonly silent: readonly string[];
  /** Hosts with a server must have the addresses configured; arbiters need not. */
  readonly servers: readonly string[];
}

/** A host that did not respond counts as a problem for every address. */
export function virtualAddressViews({
  answers,
  silent,
  servers,
}: VirtualAddressResponses): readonly VirtualAddressView[] {
  const all = new Set(answers.flatMap(({ addresses }) => addresses.map(({ address }) => address)));
  const views = [...all].map((address) => viewOf(address, answers));
  const missing = silent.map((monitor) => `${monitor} did not respond: its host may hold the address`);
  const hosts = new Set(servers.map((server) => splitAddress(server).host));
  return views.map((view) => {
    const more = [...unconfiguredHosts(view.address, answers, hosts), ...missing];
    return { ...view, is_ok: view.is_ok && more.length === 0, problems: [...view.problems, ...more] };
  });
}

/** A missing setting would otherwise go unnoticed until that host's server becomes master. */
function unconfiguredHosts(
  address: string,
  answers: readonly VirtualAddressesDocument[],
  hosts: ReadonlySet<string>,
): string[] {
  const without = answers.filter(({ addresses }) => addresses.every((each) => each.address !== address));
  const names = without.map(({ monitor }) => splitAddress(monitor).host).filter((host) => hosts.has(host));
  return names.map((host) => `${host} is not configured for it: add the same virtual_addresses to its quorate.yaml`);
}

const NONE =
  'No virtual addresses are configured. To add virtual_addresses to a group, see docs/guides/virtual-address.md\n';
const HEADERS = ['Group', 'Address', 'Should Be At', 'Is At', 'Since', 'Kernel Lease', 'Confirmed By'];

export function renderVirtualAddressTable(views: readonly VirtualAddressView[], style?: Style): string {
  if (views.length === 0) return NONE;
  const rows = views.map((view) => [
    view.group,
    view.address,
    view.should_be_at ?? '-',
    { text: view.is_at.length === 0 ? 'nowhere' : view.is_at.join(', '), color: view.is_ok ? 'green' : 'red' } as const,
    view.held_seconds === null ? '-' : formatAge(view.held_seconds),
    view.lifetime_seconds === null ? '-' : `${view.lifetime_seconds}s`,
    view.confirmed_by.length === 0 ? 'nobody' : view.confirmed_by.join(', '),
  ]);
  const problems = views.flatMap(({ address, problems: texts }) => texts.map((text) => `! ${address}: ${text}\n`));
  return `${renderTextTable(HEADERS, rows, style)}${problems.length === 0 ? '' : `\n${problems.join('')}`}`;
}

interface HostReport {
  readonly host: string;
  readonly report: VirtualAddressDocument;
}

function viewOf(address: string, answers: readonly VirtualAddressesDocument[]): VirtualAddressView {
  const reports = answers.flatMap(({ monitor, addresses }): readonly HostReport[] =>
    addresses
      .filter((each) => each.address === address)
      .map((report) => ({ host: splitAddress(monitor).host, report })),
  );
  const localMonitor = answers.map((answer) => answer.local_monitor).find((each) => each !== null) ?? null;
  const shouldBeAt = localMonitor === null ? null : splitAddress(localMonitor).host;
  const holders = reports.filter(({ report }) => report.is_assigned);
  const [holder] = holders;
  const isAt = holders.map(({ host }) => host);
  const others = holder === undefined ? [] : reports.filter(({ host }) => host !== holder.host);
  const seen = others.filter(
    ({ report }) => report.mac_address !== null && report.mac_address === holder?.report.mac_address,
  );
  const problems = [
    ...(isAt.length > 1 ? [`${isAt.length} hosts hold it: ${joinNames(isAt)}`] : []),
    ...reports.flatMap(({ host, report }) => (report.problem === null ? [] : [`${host}: ${report.problem}`])),
  ];
  return {
    group: answers[0]?.group ?? '',
    address,
    should_be_at: shouldBeAt,
    is_at: isAt,
    held_seconds: holder?.report.held_seconds ?? null,
    lifetime_seconds: holder?.report.lifetime_seconds ?? null,
    confirmed_by: seen.map(({ host }) => host),
    is_ok: isAt.length === 1 && isAt[0] === shouldBeAt && problems.length === 0,
    problems,
  };
}

function joinNames(names: readonly string[]): string {
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;
}
