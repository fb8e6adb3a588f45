// Collects each monitor's self-check, and prints the connectivity matrix and the findings.

import { AppError } from '../../../platform/errors.js';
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
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { renderTextTable } from '../../tables/text-table.js';

export async function checkCluster(io: Io, options: ShowOptions): Promise<number> {
  const timers = io.timers ?? systemTimers;
  const hosts = await withAllMonitors(io, options, (client, groups) =>
    inEachGroup(groups, async (group) => {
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
  const results = evaluateCluster(responses);
  io.stdout.write(
    options.json === true
      ? renderJson(asDocument(responses, results))
      : asText(responses, results, styleOf(io, options)),
  );
  return exitCodeOf(results);
}

function asText(responses: CheckResponses, results: readonly CheckResult[], style: Style): string {
  return `${renderReachTable(responses, style)}\n${renderResults(results, style)}`;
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
