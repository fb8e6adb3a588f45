// `ts add address` and `ts remove address`.

import type { ConfigChangeDocument, ConfigDocument } from '../../../api/config.js';
import { withValue } from '../../../config/cluster/changes.js';
import type { Named } from '../../../config/file/document.js';
import { valueAt } from '../../../config/file/path.js';
import { rightsIn } from '../../../config/permits.js';
import { likelyEngine } from '../../../engines/registry.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { interfacesTowards, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { probePort } from '../../../platform/endpoint/reachability.js';
import { nodeTcp } from '../../../platform/endpoint/tcp.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { prefixedAddress, type PrefixedAddress } from '../../../platform/values/address.js';
import { valueOf } from '../../../platform/values/reading.js';
import { withAllMonitors } from '../../client/all-monitors.js';
import { fetchGroup, fetchVirtualAddresses } from '../../client/requests.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { change, printChange, selectGroup, submit, type Options } from './change.js';

export interface AddressOptions extends Options {
  readonly interface?: string | undefined;
  readonly readers?: boolean | undefined;
}

export interface ListedAddress {
  /** In CIDR notation. */
  readonly address: string;
  readonly interface: string;
}

const KEYS = ['virtual_addresses', 'reader_addresses'] as const;
/** A host first makes sure that no other machine has the address. */
const CLAIM = { timeoutMs: 15_000, everyMs: 200 };

export async function addAddress(io: Io, options: AddressOptions, text: string): Promise<number> {
  const listed = listedAddress(text, options.interface, 'If it is right, name its interface with --interface.');
  const { result, outcome, isWorking } = await claimAddress(io, options, listed);
  printChange(io, options, { ...result, text: `${result.text}\n${outcome}`.trim() });
  return isWorking ? EXIT.ok : EXIT.degraded;
}

interface Claim {
  readonly result: ConfigChangeDocument;
  /** Where the address is now, or why clients cannot use it. Empty if that was not tested. */
  readonly outcome: string;
  readonly isWorking: boolean;
}

/** Adds the address to the group, waits until the master's host has it, and connects to the master through it. */
export async function claimAddress(io: Io, options: AddressOptions, listed: ListedAddress): Promise<Claim> {
  const key = options.readers === true ? 'reader_addresses' : 'virtual_addresses';
  let group = '';
  const result = await submit(io, options, ({ configuration }) => {
    const entry = selectGroup(options.group, configuration);
    group = entry.name;
    const present = listIn(entry, key);
    const same = present.find((each) => addressOf(each)?.address === addressOf(listed)?.address);
    const rights = rightsIn({ groups: [{ name: group, [key]: [listed] }] });
    if (same !== undefined && rightsIn({ groups: [{ name: group, [key]: [same] }] })[0] === rights[0])
      return { configuration, rights };
    const wanted = same === undefined ? [...present, listed] : present.map((each) => (each === same ? listed : each));
    return { configuration: withValue(configuration, ['groups', group, key], wanted), rights };
  });
  if (!result.done || options.readers === true) return { result, outcome: '', isWorking: true };
  const find = () => findHolder(io, { ...options, group }, listed.address);
  const { holder, problem } = await poll(io, find, (found) => found.holder !== null);
  if (holder === null) {
    const outcome = `No host has ${listed.address} yet${problem === null ? '' : `: ${problem}`}. The monitors keep trying. See: ts show address --group ${group}`;
    return { result, outcome, isWorking: false };
  }
  const { servers, engine } = await withMonitor(io, options, (client) => fetchGroup(client, group));
  const target = {
    host: readAddress(listed.address).address,
    port: (servers.find(({ role }) => role === 'master') ?? servers[0])?.port ?? 0,
  };
  const needsRestart = 'listensAfterRestart' in likelyEngine(engine);
  // The master's monitor may first have to make it listen there.
  const probe = () => probePort(target, { tcp: io.tcp ?? nodeTcp, timers: io.timers ?? systemTimers });
  const why = await poll(io, probe, (found) => found === null || needsRestart);
  const held = `${splitAddress(holder).host} has ${listed.address} now`;
  if (why === null) return { result, outcome: `${held}.`, isWorking: true };
  const remedy = needsRestart
    ? `The servers listen on it after a restart, unless ts status names an obstacle. Run: ts restart --group ${group}`
    : `Make every server of ${group} listen on all addresses. See: ts show server --group ${group}`;
  const problems = [`${held}, but port ${target.port} does not respond there: ${why}. ${remedy}`];
  // They say why a server does not listen there by itself.
  const { notes } = await withMonitor(io, options, (client) => fetchGroup(client, group));
  return { result, outcome: [...problems, ...notes.map(({ text }) => text)].join('\n'), isWorking: false };
}

export function removeAddress(io: Io, options: Options, text: string): Promise<number> {
  const { address } = readAddress(text);
  return change(io, options, ({ configuration }) => {
    const groups = options.group === undefined ? configuration.groups : [selectGroup(options.group, configuration)];
    const lists = groups.flatMap((entry) =>
      KEYS.map((key) => [['groups', entry.name, key], listIn(entry, key)] as const),
    );
    const wanted = lists.reduce<ConfigDocument['configuration']>((document, [path, present]) => {
      const left = present.filter((each) => addressOf(each)?.address !== address);
      if (left.length === present.length) return document;
      return { ...document, ...withValue(document, path, left.length === 0 ? undefined : left) };
    }, configuration);
    return { configuration: wanted };
  });
}

/**
 * Without a name, the interface is the one of this host whose subnet contains the address.
 * @throws AppError E_USAGE
 */
export function listedAddress(text: string, name: string | undefined, remedy: string): ListedAddress {
  const { address, prefix } = readAddress(text);
  const [found, second] = name === undefined ? interfacesTowards(address, ownInterfaces()) : [name];
  if (found !== undefined && second === undefined) return { address: `${address}/${prefix}`, interface: found };
  const problem = found === undefined ? 'is in no subnet of this host' : `is in the subnet of ${found} and ${second}`;
  throw new AppError('E_USAGE', `${address} ${problem}`, { hint: `Check the address. ${remedy}` });
}

function readAddress(text: string): PrefixedAddress {
  const reading = prefixedAddress.read(text);
  if ('value' in reading) return reading.value;
  throw new AppError('E_USAGE', `"${text}" ${reading.problem}`, { hint: reading.hint });
}

/** `holder` is the monitor whose host has the address; null if none has it. */
async function findHolder(io: Io, options: Options & { readonly group: string }, address: string) {
  const responses = await withAllMonitors(io, options, (client) => fetchVirtualAddresses(client, options.group));
  const states = responses.flatMap(({ response }) =>
    response instanceof AppError
      ? []
      : response.addresses.flatMap((each) => (each.address === address ? { ...each, at: response.monitor } : [])),
  );
  const holder = states.find((each) => each.is_assigned && each.held_seconds !== null)?.at ?? null;
  return { holder, problem: states.find((each) => each.problem !== null)?.problem ?? null };
}

/** Returns the first reading that is final, or the last one within the timeout. */
async function poll<T>(io: Io, read: () => Promise<T>, isFinal: (reading: T) => boolean): Promise<T> {
  const timers = io.timers ?? systemTimers;
  for (const untilMs = timers.nowMs() + CLAIM.timeoutMs; ; await pause(timers, CLAIM.everyMs)) {
    const reading = await read();
    if (isFinal(reading) || timers.nowMs() >= untilMs) return reading;
  }
}

function listIn(entry: Named, key: (typeof KEYS)[number]): readonly unknown[] {
  return [entry[key] ?? []].flat();
}

function addressOf(listed: unknown): PrefixedAddress | null {
  return valueOf(prefixedAddress, valueAt(listed, ['address']));
}
