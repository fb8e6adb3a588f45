// Measures `ts backup` beside redis-cli and pgBackRest alone, under writes, and the pause of `ts restart`. Needs root.

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { pause, systemTimers as timers } from '../../src/platform/timers.js';
import { BIN, succeedOn } from '../../test/kit/lab/hosts/ts-command.js';
import type { Files } from '../../test/kit/lab/postgres/host-files.js';
import { Repository, archiveAll, pgbackrest } from '../../test/kit/lab/postgres/pgbackrest.js';
import { CLIENT_HOST, openPostgresLab } from '../../test/kit/lab/postgres/postgres-lab.js';
import { longestGap } from '../../test/kit/lab/writes/write-history.js';
import { Bed } from '../../test/kit/process/bed.js';
import { failedWritesDuring } from '../../test/kit/process/strict-writer.js';
import { runCommand } from '../../test/kit/run-command.js';
import { APP } from '../local-hosts/postgres/postgres-host.js';
import { readBenchOptions } from './options.js';
import { residentMb } from './process-usage.js';
import { digits, median } from './report.js';

const SCENARIOS = { redis: measureRedis, postgres: measurePostgres, restart: measureRestart };
const USAGE = `usage: npm run bench:backups [-- --runs N --only ${Object.keys(SCENARIOS).join()}]`;
/** Random, so that it cannot be compressed. A million of them are 1 GB. */
const VALUE_BYTES = 1000;
const VALUES = 1_000_000;
const TIMEOUT_MS = 600_000;

const { runs, only, wantsHelp } = readBenchOptions(process.argv.slice(2), { runs: '3', monitors: 'quorate' });
if (wantsHelp) print(USAGE);
else
  for (const [name, measure] of Object.entries(SCENARIOS))
    if (only.length === 0 || only.includes(name)) await measure();

async function measureRedis(): Promise<void> {
  const bed = new Bed();
  try {
    await bed.start({ group: { down_after: '5s', backup: { keep: 1 } } });
    const client = new Redis(6379, bed.address(1));
    for (let first = 0; first < VALUES; first += 1000) {
      await client.mset(
        new Map(Array.from({ length: 1000 }, (_, index) => [`key:${first + index}`, randomBytes(VALUE_BYTES)])),
      );
      await client.wait(2, 0);
    }
    client.disconnect();
    await bed.settle();
    const failures = await failedWritesDuring({ host: bed.address(1), port: 6379 }, () =>
      compare('Redis', bed.monitor(3).pid(), {
        quorate: () => runCommand(join(BIN, 'ts'), ['backup', '--monitor', bed.address(1)], TIMEOUT_MS),
        tool: (run) =>
          runCommand('redis-cli', ['-h', bed.address(3), '--rdb', join(bed.dir, `${run}.rdb`)], TIMEOUT_MS),
      }),
    );
    print(`  failed writes: ${failures.length}`);
  } finally {
    await bed.close();
  }
}

async function measurePostgres(): Promise<void> {
  const prepare = async (hosts: readonly Files[]): Promise<void> => {
    await Repository.create(hosts);
    await hosts[0]?.server.sql(
      `create extension pgcrypto schema public; create table public.ballast as select public.gen_random_bytes(${VALUE_BYTES}) from generate_series(1, ${VALUES})`,
      APP,
    );
  };
  const lab = await openPostgresLab({
    lines: ['archive_mode = on', 'autovacuum = off'],
    pgbackrest: {},
    prepare,
  });
  try {
    const master = await lab.settle(TIMEOUT_MS);
    await archiveAll(master.server);
    await lab.writers.start('writer', { on: CLIENT_HOST, servers: lab.servers.slice(0, 1) });
    await compare('PostgreSQL', master.monitor.pid(), {
      quorate: () => succeedOn(master, 'backup'),
      tool: () => pgbackrest(master.server, 'backup', '--type=full', '--start-fast'),
    });
    print(`  failed writes: ${lab.writers.writes().filter(({ outcome }) => outcome !== 'acknowledged').length}`);
  } finally {
    lab.close();
  }
}

/** The two take turns, so that both meet the same state of the machine. */
async function compare(
  engine: string,
  monitor: number,
  ways: Readonly<Record<'quorate' | 'tool', (run: number) => Promise<string>>>,
): Promise<void> {
  const [durations, memory] = [{ quorate: [] as number[], tool: [] as number[] }, [residentMb(monitor)]];
  const sampler = setInterval(() => memory.push(residentMb(monitor)), 100).unref();
  let size = '';
  for (let run = 0; run < runs; run += 1) {
    for (const way of ['tool', 'quorate'] as const) {
      await runCommand('sync', [], TIMEOUT_MS);
      await pause(timers, 3000);
      const startedMs = timers.nowMs();
      size = /\((\S+ [GM]B)\)/.exec(await ways[way](run))?.[1] ?? size;
      durations[way].push(timers.nowMs() - startedMs);
    }
  }
  clearInterval(sampler);
  const ratio = (median(durations.quorate) / median(durations.tool)).toFixed(2);
  print(
    `${engine}, ${size}: ts backup ${rangeOf(durations.quorate)}; the tool alone ${rangeOf(durations.tool)}; ratio ${ratio}`,
  );
  print(`  memory of the monitor: ${digits(memory[0] ?? 0)} MB before, at most ${digits(Math.max(...memory))} MB`);
}

async function measureRestart(): Promise<void> {
  const lab = await openPostgresLab();
  try {
    const pauses = { raised: [] as number[], lowered: [] as number[] };
    let lost = 0;
    for (let run = 0; run < runs; run += 1) {
      for (const [change, value] of [
        ['raised', '200'],
        ['lowered', '100'],
      ] as const) {
        await succeedOn(await lab.settle(), 'config', 'set', 'postgres.parameters.max_connections', value);
        await lab.writers.start('following', { on: CLIENT_HOST, servers: lab.servers });
        await lab.writers.acknowledged('following');
        await succeedOn(lab.host(1), 'restart');
        pauses[change].push(longestGap(lab.writers.writes()));
        lost += (await lab.report()).lost.length;
      }
    }
    for (const [change, values] of Object.entries(pauses))
      print(`ts restart, max_connections ${change}: longest pause ${rangeOf(values)}`);
    print(`  lost commits: ${lost}`);
  } finally {
    lab.close();
  }
}

function rangeOf(valuesMs: readonly number[]): string {
  return `${digits(median(valuesMs))} ms (${digits(Math.min(...valuesMs))} to ${digits(Math.max(...valuesMs))})`;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
