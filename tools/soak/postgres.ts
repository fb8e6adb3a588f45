// The PostgreSQL soak test and its faults.

import { pause, systemTimers as timers } from '../../src/platform/timers.js';
import { between, oneWay } from '../../test/kit/lab/hosts/cut.js';
import { SHORT_TIMES } from '../../test/kit/lab/hosts/monitor-program.js';
import { randomOf, type Random } from '../random.js';
import type { SoakOptions } from './options.js';
import { violationsOf } from '../../test/kit/lab/writes/set-report.js';
import { closePort, signalOne } from '../../test/kit/lab/postgres/faults.js';
import { tsOn } from '../../test/kit/lab/hosts/ts-command.js';
import {
  CLIENT_HOST,
  openPostgresLab,
  type PostgresLab,
  type PostgresLabHost,
} from '../../test/kit/lab/postgres/postgres-lab.js';
import { sharedNowMs } from '../../test/kit/lab/clients/client-plan.js';

type Inject = (lab: PostgresLab, host: PostgresLabHost) => unknown;

const restOf = (lab: PostgresLab, host: PostgresLabHost): number[] => [
  ...lab.others(host).map(({ number }) => number),
  CLIENT_HOST,
];

/** Faults that may be combined. */
const COMBINED: Readonly<Record<string, Inject>> = {
  partitioned: (lab, host) => lab.cutOff(host),
  'cannot send': (lab, host) => lab.network.cut(oneWay([host.number], restOf(lab, host))),
  'cannot receive': (lab, host) => lab.network.cut(oneWay(restOf(lab, host), [host.number])),
  'partitioned from one peer': (lab, { number }) => lab.network.cut(between([number], [(number % 3) + 1])),
  'server killed': (_, { server }) => server.signal('SIGKILL'),
  'postmaster killed': (_, host) => signalOne(host, 'SIGKILL'),
  'checkpointer crashed': (_, host) => signalOne(host, 'SIGKILL', /checkpointer/),
  'server hung': (_, { server }) => server.signal('SIGSTOP'),
  'postmaster hung': (_, host) => signalOne(host, 'SIGSTOP'),
  'port closed': closePort,
  switchover: (_, host) => void tsOn(host, 'switchover'),
  'agent killed': (_, { agent }) => agent.kill('SIGKILL'),
  'agent hung': (_, { agent }) => agent.kill('SIGSTOP'),
  'monitor killed': (_, { monitor }) => monitor.kill('SIGKILL'),
  'monitor hung': (_, { monitor }) => monitor.kill('SIGSTOP'),
  'monitor and agent killed': (_, { monitor, agent }) => [monitor, agent].forEach((each) => each.kill('SIGKILL')),
  crashed: (lab, host) => lab.crash(host),
};

/** Faults that affect several hosts. */
const ALONE: Readonly<Record<string, Inject>> = {
  'both other monitors killed': (lab, host) => lab.others(host).forEach(({ monitor }) => monitor.kill('SIGKILL')),
  'all crashed': (lab) => Promise.all(lab.hosts.map((host) => lab.crash(host))),
};

const BATCH_MS = 3 * 60_000;
/** A master whose monitor is dead is replaced after one lease. Half of the monitor faults last longer. */
const PAST_LEASE_MS = 9000;

/** @returns the exit code */
export async function soakPostgres({ minutes, seed, isSync }: SoakOptions): Promise<number> {
  const random = randomOf(seed);
  const violations: string[] = [];
  const kinds = isSync ? [1] : [0, 1];
  for (const acknowledgements of kinds) {
    const lab = await openPostgresLab({ group: SHORT_TIMES, postgres: { acknowledgements } });
    const endMs = timers.nowMs() + (minutes * 60_000) / kinds.length;
    const totals = { rounds: 0, acknowledged: 0, lost: 0, recovered: 0, phantom: 0 };
    try {
      await lab.settle();
      while (violations.length === 0 && timers.nowMs() < endMs) {
        const untilMs = Math.min(endMs, timers.nowMs() + BATCH_MS);
        violations.push(...(await runBatch(lab, { random, untilMs, totals, isSync: acknowledgements > 0 })));
      }
    } catch (error) {
      violations.push(String(error));
    }
    if (violations.length > 0) process.stderr.write(`${lab.logTail(150)}\n`);
    lab.close();
    process.stdout.write(
      `acknowledgements ${acknowledgements}: ${Object.entries(totals)
        .map(([name, sum]) => `${sum} ${name}`)
        .join(', ')}\n`,
    );
    if (violations.length > 0) break;
  }
  for (const violation of violations) process.stdout.write(`VIOLATION: ${violation}\n`);
  return violations.length === 0 ? 0 : 1;
}

interface Batch {
  readonly random: Random;
  readonly untilMs: number;
  readonly isSync: boolean;
  readonly totals: Record<'rounds' | 'acknowledged' | 'lost' | 'recovered' | 'phantom', number>;
}

/** @returns the violations */
async function runBatch(lab: PostgresLab, { random, untilMs, isSync, totals }: Batch): Promise<readonly string[]> {
  await lab.writers.start('following', { on: CLIENT_HOST, servers: lab.servers, everyMs: 10 });
  for (const [index, server] of lab.servers.entries()) {
    await lab.writers.start(`beside${index + 1}`, {
      on: index + 1,
      servers: [server],
      isHostile: !isSync,
      everyMs: 10,
    });
  }
  await lab.writers.acknowledged('following');
  for (; timers.nowMs() < untilMs; totals.rounds += 1) await runRound(lab, random);
  const report = await lab.report();
  totals.acknowledged += report.acknowledged;
  totals.lost += report.lost.length;
  totals.recovered += report.lostAndFound ?? 0;
  totals.phantom += report.phantoms + report.foundRefused;
  return [
    ...violationsOf(report),
    ...(report.phantoms > 0 ? [`${report.phantoms} rows exist that no client wrote`] : []),
    ...(isSync && report.lost.length > 0
      ? [`${report.lost.length} acknowledged rows were lost with synchronous replication`]
      : []),
  ];
}

export async function runRound(lab: PostgresLab, random: Random): Promise<void> {
  const master = await lab.master();
  const names: string[] = [];
  const strike = async (faults: Readonly<Record<string, Inject>>): Promise<string> => {
    const [name = '', inject] = Object.entries(faults)[random.roll(Object.keys(faults).length)] ?? [];
    const host = random.roll(2) === 0 ? master : lab.host(1 + random.roll(3));
    names.push(`${name} (host ${host.number}, master ${master.number})`);
    // Any server that is master during a fault may lose its latest asynchronous writes.
    for (const each of lab.hosts) lab.noteLapse(each);
    await inject?.(lab, host);
    await pause(timers, 200 + random.roll(3000));
    return name;
  };
  const first = await strike({ ...COMBINED, ...ALONE });
  if (first in COMBINED && random.roll(3) === 0)
    await strike(Object.fromEntries(Object.entries(COMBINED).filter(([name]) => name !== first)));
  if (names.some((name) => name.startsWith('monitor')) && random.roll(2) === 0) await pause(timers, PAST_LEASE_MS);
  process.stderr.write(`${new Date().toISOString().slice(11, 23)} ${names.join(', then ')}`);
  const repairedMs = timers.nowMs();
  await lab.repair();
  await lab.settle();
  await lab.writers.acknowledged('following', ({ sentMs }) => sentMs > sharedNowMs() - 1000);
  lab.endLapses();
  process.stderr.write(`; healthy after ${((timers.nowMs() - repairedMs) / 1000).toFixed(1)} s\n`);
  await pause(timers, 300 + random.roll(700));
}
