// Collects each monitor's self-check, and prints connectivity, latency, the findings and the firewall's needs.

import { AppError, EXIT } from '../../../platform/errors.js';
import { systemTimers } from '../../../platform/timers.js';
import { fetchCheck } from '../../client/requests.js';
import { inEachGroup, withAllMonitors } from '../../client/all-monitors.js';
import type { ShowOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf, type Style } from '../../terminal/style.js';
import {
  exitCodeOf,
  renderResults,
  completedChecks,
  type CheckResponses,
  type CheckResult,
  type CompletedCheck,
} from './check-result.js';
import { evaluateCluster } from './evaluate-cluster.js';
import { firewallNeeds, firewallScript, firewallSummary } from './firewall.js';
import { msText } from './latency-check.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { renderTextTable } from '../../tables/text-table.js';

export async function checkCluster(
  io: Io,
  options: ShowOptions & { readonly firewall: string | undefined },
): Promise<number> {
  const scriptOf = options.firewall === undefined ? null : firewallScript(options.firewall);
  const httpPorts = new Set<number>();
  const timers = io.timers ?? systemTimers;
  const hosts = await withAllMonitors(io, options, (client, groups) =>
    inEachGroup(groups, async (group) => {
      httpPorts.add(client.monitor.port);
      const sentAtMs = timers.nowMs();
      const document = await fetchCheck(client, group);
      return { document, sentAtMs, receivedAtMs: timers.nowMs() };
    }),
  );
  const responses = hosts.flatMap(({ monitor, response }) =>
    [response].flat().map((each) => ({ monitor, response: each })),
  );
  if (responses.length === 0) {
    throw new AppError('E_UNKNOWN_GROUP', 'there are no groups to check', { hint: 'Add a group first.' });
  }
  const documents = completedChecks(responses).map(({ document }) => document);
  const firewall = firewallNeeds(documents, [...httpPorts]);
  const results = evaluateCluster(responses);
  if (scriptOf !== null && documents.length > 0) {
    const text = await scriptOf(firewall);
    io.stdout.write(options.json === true ? renderJson({ ...firewall, text }) : text);
    return EXIT.ok;
  }
  const style = styleOf(io, options);
  const tables = [
    renderReachTable(responses, style),
    renderLatencyTable(responses, style),
    renderResults(results, style),
  ];
  const text = [...tables, ...(documents.length > 0 ? [firewallSummary(firewall)] : [])].join('\n');
  io.stdout.write(options.json === true ? renderJson({ ...asDocument(responses, results), firewall }) : text);
  return exitCodeOf(results);
}

function asDocument(responses: CheckResponses, results: readonly CheckResult[]): object {
  const monitors = responses.map(({ monitor, response }) =>
    'document' in response
      ? { host: monitor, check: response.document, error: null }
      : { host: monitor, check: null, error: response.message },
  );
  return { results, monitors };
}

/** One row per monitor and one column per host. A cell lists the unreachable ports. */
function renderReachTable(responses: CheckResponses, style?: Style): string {
  const completed = completedChecks(responses);
  const servers = completed.flatMap(({ document }) => document.servers.map(({ server }) => splitAddress(server).host));
  const monitors = [...new Set(responses.map(({ monitor }) => monitor))];
  const hosts = [...new Set([...monitors, ...servers])];
  const rows = monitors.map((monitor) => {
    const checks = completed.filter(({ host }) => host === monitor);
    return [monitor, ...hosts.map((to) => (checks.length === 0 ? '?' : cellOf(checks, to)))];
  });
  return renderTextTable(['From \\ To', ...hosts], rows, style);
}

function cellOf(checks: readonly CompletedCheck[], to: string): string {
  const paths = checks
    .flatMap(({ document }) => [
      ...document.links.map(({ monitor, connected_seconds }) => ({ id: monitor, isOpen: connected_seconds !== null })),
      ...document.servers.map(({ server, problem }) => ({ id: server, isOpen: problem === null })),
    ])
    .filter(({ id }) => splitAddress(id).host === to);
  const closed = paths.filter(({ isOpen }) => !isOpen).map(({ id }) => splitAddress(id).port);
  if (paths.length === 0) return '-';
  return closed.length === 0 ? 'ok' : `not ${[...new Set(closed)].join(', ')}`;
}

/** One row per monitor that responded: its round trip to each other one, and its fsync time. */
function renderLatencyTable(responses: CheckResponses, style: Style): string {
  const completed = completedChecks(responses);
  const hosts = [...new Set(responses.map(({ monitor }) => monitor))];
  const cell = (ms: number | null | undefined): string => (ms === undefined ? '-' : ms === null ? '?' : msText(ms));
  const rows = hosts.flatMap((host) => {
    const documents = completed.filter((each) => each.host === host).map(({ document }) => document);
    const links = documents.flatMap((document) => document.links);
    const trips = hosts.map((to) => links.find(({ monitor }) => splitAddress(monitor).host === to)?.round_trip_ms);
    return documents.length === 0 ? [] : [[host, ...[...trips, documents[0]?.fsync_ms].map(cell)]];
  });
  return renderTextTable(['Round Trip', ...hosts, 'Fsync'], rows, style);
}
