// The PostgreSQL soak test with backups: random faults and outages of the archive, and then restores to random times.
// The commit timestamps of the last master say which rows each must have.

import { firstValue } from '../../src/engines/postgres/sql/session.js';
import { errorMessage } from '../../src/platform/errors.js';
import { systemTimers as timers } from '../../src/platform/timers.js';
import { isoTime } from '../../src/platform/values/times.js';
import { SHORT_TIMES } from '../../test/kit/lab/hosts/monitor-program.js';
import { Repository } from '../../test/kit/lab/postgres/pgbackrest.js';
import type { PostgresLab } from '../../test/kit/lab/postgres/postgres-lab.js';
import { succeedOn } from '../../test/kit/lab/hosts/ts-command.js';
import { CLIENT_HOST, openPostgresLab } from '../../test/kit/lab/postgres/postgres-lab.js';
import { APP } from '../local-hosts/postgres/postgres-host.js';
import { randomOf } from '../random.js';
import type { SoakOptions } from './options.js';
import { runRound } from './postgres.js';

const RESTORES = 10;
const SUMMARY =
  "select count(*) || ' rows, checksum ' || coalesce(sum(hashtext(client || value)), 0) from public.writes";

/** @returns the exit code */
export async function soakRestores(options: SoakOptions): Promise<number> {
  const repositories: Repository[] = [];
  const lab = await openPostgresLab({
    lines: ['archive_mode = on', 'archive_timeout = 10s', 'track_commit_timestamp = on'],
    postgres: { acknowledgements: Number(options.isSync) },
    group: SHORT_TIMES,
    pgbackrest: {},
    prepare: async (hosts) => void repositories.push(await Repository.create(hosts)),
  });
  try {
    const times = await injectFaults(lab, options, (isAvailable) => repositories[0]?.setAvailable(isAvailable));
    await compareRestores(lab, times);
    return 0;
  } catch (error) {
    process.stderr.write(`${lab.logTail(150)}\n`);
    process.stdout.write(`VIOLATION: ${errorMessage(error)}\n`);
    return 1;
  } finally {
    lab.close();
  }
}

/** @returns random times at which faults were being injected */
async function injectFaults(
  lab: PostgresLab,
  { minutes, seed }: SoakOptions,
  setArchive: (isAvailable: boolean) => void,
): Promise<readonly string[]> {
  const [random, first] = [randomOf(seed), await lab.settle()];
  await succeedOn(first, 'backup');
  await succeedOn(first, 'config', 'set', 'backup', '{ interval: 5m, keep: 500 }');
  await lab.writers.start('following', { on: CLIENT_HOST, servers: lab.servers, everyMs: 25 });
  const [fromUnixMs, endMs] = [Date.now() + 1000, timers.nowMs() + minutes * 60_000];
  const totals = { rounds: 0, outages: 0, changes: 0 };
  for (; timers.nowMs() < endMs; totals.rounds += 1) {
    const [master, hasOutage] = [await lab.master(), random.roll(4) === 0];
    setArchive(!hasOutage);
    lab.untilRepaired(() => setArchive(true));
    if (hasOutage) await master.server.sql('select pg_switch_wal()').catch(() => undefined);
    await runRound(lab, random);
    totals.outages += Number(hasOutage);
    totals.changes += Number((await lab.master()) !== master);
  }
  await lab.writers.stop();
  await succeedOn(first, 'config', 'unset', 'backup', '--yes');
  process.stdout.write(
    `${totals.rounds} rounds, ${totals.changes} changes of master, ${totals.outages} outages of the archive\n`,
  );
  process.stdout.write(await succeedOn(first, 'backup', 'list'));
  return Array.from({ length: RESTORES }, () => isoTime(fromUnixMs + random.roll(Date.now() - fromUnixMs)));
}

async function compareRestores(lab: PostgresLab, times: readonly string[]): Promise<void> {
  const summaryOf = async (condition: string) =>
    firstValue(await (await lab.settle()).server.sql(`${SUMMARY} where ${condition}`, APP));
  const expected = await Promise.all(times.map((time) => summaryOf(`pg_xact_commit_timestamp(xmin) <= '${time}'`)));
  for (const [index, time] of times.entries()) {
    await succeedOn(lab.host(1), 'restore', '--time', time, '--yes');
    await lab.awaitSameRows(await lab.settle());
    const found = await summaryOf('true');
    if (found !== expected[index])
      throw new Error(`the restore to ${time} has ${found}, instead of ${expected[index]}`);
    process.stdout.write(`restored to ${time}: ${found}, as expected\n`);
  }
}
