// `npm run soak`: injects random faults in the lab and accounts for every write. The Redis variant is in this file.

import { loadavg } from 'node:os';
import { systemTimers as timers } from '../../src/platform/timers.js';
import type { Lab } from '../../test/kit/lab/lab.js';
import { quoratedProgram, SHORT_TIMES } from '../../test/kit/lab/hosts/monitor-program.js';
import { openLab } from '../../test/kit/lab/open-lab.js';
import { labObstacle } from '../../test/kit/lab/hosts/permission.js';
import { reportText, violationsOf } from '../../test/kit/lab/writes/set-report.js';
import { SOAK_FAULTS } from './faults.js';
import { readSoakOptions, SOAK_USAGE, type SoakOptions } from './options.js';
import { soakPostgres } from './postgres.js';
import { soakRestores } from './restores.js';
import { runRound, type Round } from './round.js';
import { randomOf } from '../random.js';

/** The writes are checked and the clients replaced at this interval, because an hour of writes would be too many. */
const BATCH_MS = 5 * 60_000;

process.exit(await main(readSoakOptions(process.argv.slice(2), Date.now() % 1_000_000)));

async function main(options: SoakOptions): Promise<number> {
  const obstacle = labObstacle();
  if (options.wantsHelp || obstacle !== null) {
    process.stdout.write(obstacle === null ? SOAK_USAGE : `soak: ${obstacle}\n`);
    return obstacle === null ? 0 : 1;
  }
  say(`soak: ${options.minutes} minutes, seed ${options.seed}`);
  if (options.engine === 'postgres') return (options.hasRestores ? soakRestores : soakPostgres)(options);
  const lab = await openLab({ program: quoratedProgram(SHORT_TIMES) });
  try {
    return await soak(lab, options);
  } finally {
    lab.close();
  }
}

async function soak(lab: Lab, { minutes, seed }: SoakOptions): Promise<number> {
  const beganMs = timers.nowMs();
  const endMs = beganMs + minutes * 60_000;
  const random = randomOf(seed);
  const totals: Totals = { rounds: 0, writes: 0, acknowledged: 0, lostInLapse: 0 };
  const violations: string[] = [];
  await lab.settle();
  while (violations.length === 0 && timers.nowMs() < endMs) {
    const untilMs = Math.min(endMs, timers.nowMs() + BATCH_MS);
    violations.push(...(await runBatch({ lab, random, beganMs, faults: SOAK_FAULTS, say }, { untilMs, totals })));
  }
  const { rounds, writes, acknowledged, lostInLapse } = totals;
  const load = (loadavg()[0] ?? 0).toFixed(2);
  process.stdout.write(
    `${rounds} rounds of faults, load average ${load}; ${writes} writes, ${acknowledged} acknowledged\n`,
  );
  process.stdout.write(
    `${lostInLapse} acknowledged writes were lost by servers without a majority, and saved in lost and found\n`,
  );
  for (const violation of violations) process.stdout.write(`VIOLATION: ${violation}\n`);
  if (violations.length > 0)
    process.stdout.write(`to reproduce: npm run soak -- --minutes ${minutes} --seed ${seed}\n`);
  return violations.length === 0 ? 0 : 1;
}

interface Totals {
  rounds: number;
  writes: number;
  acknowledged: number;
  lostInLapse: number;
}

/** @returns the violations that were found */
async function runBatch(
  round: Round,
  { untilMs, totals }: { untilMs: number; totals: Totals },
): Promise<readonly string[]> {
  const { lab } = round;
  for (const { number } of lab.hosts) await lab.startClient(`beside-${number}`, { on: number, to: number });
  await lab.startClient('following', { on: lab.clientHost });
  await lab.waitForAcknowledged('following');
  let failure: string | null = null;
  while (failure === null && timers.nowMs() < untilMs) {
    totals.rounds += 1;
    // The report is printed even if a fault could not be injected.
    failure = await runRound(round).catch((error: unknown) => `round ${totals.rounds}: ${String(error)}`);
  }
  if (failure !== null) printLogTails(lab, failure);
  const report = await lab.report();
  const violations = [...(failure === null ? [] : [failure]), ...violationsOf(report)];
  say(violations.length === 0 ? reportText(report).split('\n').slice(0, 4).join('\n') : reportText(report));
  totals.writes += report.total;
  totals.acknowledged += report.acknowledged;
  totals.lostInLapse += report.lostInLapse;
  return violations;
}

function printLogTails(lab: Lab, failure: string): void {
  say(failure);
  for (const { number, monitor, server } of lab.hosts) {
    say(`monitor ${number}:\n${monitor.logTail()}\nserver ${number}:\n${server?.logTail() ?? 'none'}`);
  }
}

function say(text: string): void {
  process.stderr.write(`${text}\n`);
}
