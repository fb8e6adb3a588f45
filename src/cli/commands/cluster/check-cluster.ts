// Collects each monitor's self-check, and prints the connectivity matrix and the findings.

import { systemTimers } from '../../../platform/timers.js';
import { askCheck } from '../../client/questions.js';
import { askEveryMonitor } from '../../client/every-monitor.js';
import type { ShowOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf, type Style } from '../../terminal/style.js';
import {
  exitCodeOf,
  renderResults,
  answeredIn,
  type CheckAnswers,
  type CheckResult,
  type AnsweredCheck,
} from './check-result.js';
import { judgeCluster } from './judge-cluster.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { renderTextTable } from '../../tables/text-table.js';

/** `ts check cluster`: every monitor answers for itself, and the answers are compared. Changes nothing. */
export async function checkCluster(io: Io, options: ShowOptions): Promise<number> {
  const timers = io.timers ?? systemTimers;
  const answers = await askEveryMonitor(io, options, async (client, group) => {
    const sentAtMs = timers.nowMs();
    const document = await askCheck(client, group);
    return { document, sentAtMs, receivedAtMs: timers.nowMs() };
  });
  const results = judgeCluster(answers);
  io.stdout.write(
    options.json === true ? renderJson(asDocument(answers, results)) : asText(answers, results, styleOf(io, options)),
  );
  return exitCodeOf(results);
}

function asText(answers: CheckAnswers, results: readonly CheckResult[], style: Style): string {
  return `${renderReachTable(answers, style)}\n${renderResults(results, style)}`;
}

function asDocument(answers: CheckAnswers, results: readonly CheckResult[]): object {
  const monitors = answers.map(({ monitor, answer }) =>
    'document' in answer
      ? { host: monitor, check: answer.document, error: null }
      : { host: monitor, check: null, error: answer.message },
  );
  return { results, monitors };
}

/** Who reaches whom: a row for each monitor, a column for each host, and the ports that are not reached; pure. */
function renderReachTable(answers: CheckAnswers, style?: Style): string {
  const answered = answeredIn(answers);
  const servers = answered.flatMap(({ document }) => document.servers.map(({ server }) => splitAddress(server).host));
  const hosts = [...new Set([...answers.map(({ monitor }) => monitor), ...servers])];
  const rows = answers.map(({ monitor }) => {
    const check = answered.find(({ host }) => host === monitor);
    return [monitor, ...hosts.map((to) => (check === undefined ? '?' : cellOf(check, to)))];
  });
  return renderTextTable(['From \\ To', ...hosts], rows, style);
}

function cellOf({ document }: AnsweredCheck, to: string): string {
  const ways = [
    ...document.links.map(({ monitor, linked_seconds }) => ({ id: monitor, isOpen: linked_seconds !== null })),
    ...document.servers.map(({ server, problem }) => ({ id: server, isOpen: problem === null })),
  ].filter(({ id }) => splitAddress(id).host === to);
  const closed = ways.filter(({ isOpen }) => !isOpen).map(({ id }) => splitAddress(id).port);
  if (ways.length === 0) return '-';
  return closed.length === 0 ? 'ok' : `not ${closed.join(', ')}`;
}
