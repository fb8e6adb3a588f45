import { systemTimers } from '../../../platform/timers.js';
import { askCheck } from '../../client/questions.js';
import { askEveryMonitor } from '../../client/every-monitor.js';
import type { ShowOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf, type Style } from '../../terminal/style.js';
import { exitCodeOf, renderResults, type CheckAnswers, type CheckResult } from './check-result.js';
import { judgeCluster } from './judge-cluster.js';
import { renderReachTable } from './reach-table.js';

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
