// Measures for how long two masters accept writes on stock hosts, with the shipped units and the default times. Each host
// runs Redis and PostgreSQL, so that one fault measures both. `RUNS` repeats each fault.

import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { sharedNowMs, type ClientPlan } from '../kit/lab/clients/client-plan.js';
import type { WriterPlan } from '../kit/lab/postgres/writer.js';
import { overlapsOf } from '../kit/lab/writes/overlaps.js';
import { readHistory, type Write } from '../kit/lab/writes/write-history.js';
import { builtPackage } from './built-package.js';
import type { DebianHost } from './debian-host.js';
import { asTyped, InstallSite } from './site.js';

const RUNS = Number(process.env['RUNS'] ?? 1);
const HOOK_TIMEOUT_MS = 900_000;
const RUN_TIMEOUT_MS = 300_000;
const WRITE_EVERY_MS = 10;
/** How long the writes are observed before a fault, and after the first one on the successor. */
const WATCH_MS = 2000;

/** `ts setup` names the groups after them. */
const ENGINES = ['redis', 'postgres'] as const;
type Engine = (typeof ENGINES)[number];

const APP = `cd / && runuser -u postgres -- psql <<END
create role app login;
create database app owner app;
\\connect app
set role app;
create table writes (client text, value bigint);
END
echo 'host app app 10.0.0.0/24 trust' >> /etc/postgresql/15/main/pg_hba.conf`;

/** Undoes all that makes the servers start fenced. */
const STOCK_FILES = `systemctl kill --signal=STOP quorated; systemctl kill --kill-whom=main --signal=STOP quorate-postgres
sed -i -E '/^(include|replicaof|min-replicas|repl-diskless-sync-delay)/d' /etc/redis/redis.conf
rm -f /var/lib/postgresql/15/main/standby.signal; echo auto > /etc/postgresql/15/main/start.conf; sync`;

interface Fault {
  readonly title: string;
  readonly begin: (site: InstallSite, master: DebianHost) => Promise<unknown>;
  readonly end: (site: InstallSite, master: DebianHost) => Promise<unknown>;
}

/** The clients still reach the host. */
function cutOffAfter(title: string, script: string, repair: string): Fault {
  return {
    title: `${title}, host cut off`,
    begin: async (site, master) => {
      await master.run(script);
      site.partition(
        [master],
        site.hosts.filter((host) => host !== master),
      );
    },
    end: (site, master) => {
      site.heal();
      return master.run(repair);
    },
  };
}

const KILLED = cutOffAfter(
  'monitor killed',
  'systemctl mask --runtime quorated; systemctl kill --signal=KILL quorated',
  'systemctl unmask --runtime quorated; systemctl start quorated',
);
const STOPPED = cutOffAfter(
  'monitor stopped',
  'systemctl kill --signal=STOP quorated',
  'systemctl kill --signal=CONT quorated',
);
const REBOOT: Fault = {
  title: 'reboot with stock files',
  begin: (_, master) => master.run(STOCK_FILES).then(() => master.powerOff()),
  end: (_, master) => master.powerOn(),
};

/** Breaks an assumption of the guarantees, to show that the measurement sees two masters. */
const CONTROL = cutOffAfter(
  'monitor killed, firewall flushed',
  `systemctl mask --runtime quorated; systemctl kill --signal=KILL quorated; nft flush ruleset
  redis-cli --no-auth-warning -a $(cat /etc/quorate/redis-password) CONFIG SET min-replicas-to-write 0`,
  'systemctl unmask --runtime quorated; systemctl start quorated',
);

const LAYOUTS = [
  { title: 'three servers', servers: 3, faults: [KILLED, STOPPED, REBOOT] },
  { title: 'two servers and an arbiter', servers: 2, faults: [KILLED, STOPPED] },
];

describe('two masters on stock hosts', () => {
  const rows = [
    ['hosts', 'fault', 'engine', 'runs', 'two masters, longest', 'no master, shortest', 'no master, longest'],
  ];
  after(() => {
    const widths = rows[0]?.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0))) ?? [];
    for (const row of rows)
      process.stdout.write(`| ${row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join(' | ')} |\n`);
  });

  for (const { title, servers, faults } of LAYOUTS) {
    describe(`with ${title}`, () => {
      let site: InstallSite;
      let logs: Logs;

      before(async function () {
        this.timeout(HOOK_TIMEOUT_MS);
        site = await InstallSite.open(['redis-server', 'postgresql', 'nftables']);
        await install(site, servers);
        logs = await startWriters(site, site.hosts.slice(0, servers));
      });
      after(() => site?.close());

      for (const fault of faults) {
        it(`never accept writes together: ${fault.title}`, async function () {
          this.timeout(RUNS * RUN_TIMEOUT_MS);
          const runs: Readonly<Record<Engine, Outcome>>[] = [];
          for (let run = 0; run < RUNS; run++) runs.push(await measure(site, logs, fault));
          for (const engine of ENGINES) {
            const overlapsMs = runs.flatMap((run) => run[engine].overlaps.map(({ fromMs, toMs }) => toMs - fromMs));
            const gapsMs = runs.map((run) => run[engine].gapMs);
            const timesMs = [Math.max(0, ...overlapsMs), Math.min(...gapsMs), Math.max(...gapsMs)];
            rows.push([title, fault.title, engine, String(RUNS), ...timesMs.map((ms) => `${Math.ceil(ms)} ms`)]);
          }
          expect(runs.flatMap((run) => ENGINES.flatMap((engine) => run[engine].overlaps))).to.deep.equal([]);
        });
      }

      if (servers < 3) return;
      it(`are seen in the control: ${CONTROL.title}`, async () => {
        const { overlaps, gapMs } = (await measure(site, logs, CONTROL)).redis;
        const timesMs = [Math.max(0, ...overlaps.map(({ fromMs, toMs }) => toMs - fromMs)), gapMs, gapMs];
        rows.push([`${title} (control)`, CONTROL.title, 'redis', '1', ...timesMs.map((ms) => `${Math.ceil(ms)} ms`)]);
        expect(timesMs[0]).to.be.above(WATCH_MS / 2);
      });
    });
  }
});

/** The hosts after the first `servers` are arbiters. */
async function install(site: InstallSite, servers: number): Promise<void> {
  await site.deliver(await builtPackage(), 'quorate.deb');
  const packagesOf = (place: number): string => (place < servers ? 'redis-server postgresql' : '');
  await Promise.all(site.hosts.map((host, place) => host.run(`apt-get install -y ${packagesOf(place)} ./quorate.deb`)));
  const output = await site.host('10.0.0.5').run(`${APP}\n${asTyped('ts setup --allow-passwordless', [])}`);
  for (const [place, host] of site.hosts.entries())
    if (place > 0)
      await host.run(asTyped(`ts join 10.0.0.5 --allow-passwordless${place < servers ? '' : ' --arbiter'}`, [output]));
  await site.settle();
}

type Logs = Readonly<Record<Engine, readonly string[]>>;

/** One client for each server, which writes whenever that server lets it. */
async function startWriters(site: InstallSite, hosts: readonly DebianHost[]): Promise<Logs> {
  const password = (await site.host('10.0.0.5').run('cat /etc/quorate/redis-password')).trim();
  const logs = { redis: [] as string[], postgres: [] as string[] };
  for (const { address } of hosts) {
    const planOf = (engine: Engine) => {
      const key = `${engine}-${address}`;
      logs[engine].push(site.logFileOf(key));
      return { key, logFile: site.logFileOf(key), everyMs: WRITE_EVERY_MS, timeoutMs: 1000 };
    };
    const redis: ClientPlan = {
      ...planOf('redis'),
      group: 'redis',
      monitors: [],
      server: { address, port: 6379 },
      password,
    };
    const postgres: WriterPlan = { ...planOf('postgres'), servers: [{ host: address, port: 5432 }], isHostile: true };
    await site.startClient('clients/client.ts', redis.key, redis);
    await site.startClient('postgres/writer.ts', postgres.key, postgres);
  }
  return logs;
}

interface Outcome {
  readonly overlaps: ReturnType<typeof overlapsOf>;
  /** From the last write on the old master to the first on its successor. */
  readonly gapMs: number;
}

/** Observes the writes until the old master has rejoined. */
async function measure(site: InstallSite, logs: Logs, fault: Fault): Promise<Readonly<Record<Engine, Outcome>>> {
  const master = await site.shownMaster(undefined, 'postgres');
  if ((await site.shownMaster(undefined, 'redis')) !== master) {
    await master.until(`ts switchover ${master.address} --group redis`);
    await site.settle();
  }
  const acknowledged = (engine: Engine): readonly Write[] =>
    logs[engine]
      .flatMap((file) => readHistory(engine, readFileSync(file, 'utf8')))
      .filter(({ outcome }) => outcome === 'acknowledged');
  const isOld = ({ server }: Write): boolean => server.startsWith(`${master.address}:`);
  const awaitWrites = async (what: string, isWanted: (write: Write) => boolean): Promise<void> => {
    const untilMs = sharedNowMs() + RUN_TIMEOUT_MS / 3;
    while (!ENGINES.every((engine) => acknowledged(engine).some(isWanted))) {
      if (sharedNowMs() > untilMs)
        throw new Error(`no write on ${what}:\n${(await site.other(master).attempt('ts status')).output}`);
      await sleep(500);
    }
  };
  for (const file of Object.values(logs).flat()) writeFileSync(file, '');
  await awaitWrites('the master', isOld);
  // A master that is lost at once would delay the next failovers.
  await sleep(WATCH_MS);
  await fault.begin(site, master);
  await awaitWrites('a successor', (write) => !isOld(write));
  await sleep(WATCH_MS);
  await fault.end(site, master);
  await site.settle();
  const outcomeOf = (engine: Engine): Outcome => {
    const writes = acknowledged(engine);
    const firstMs = Math.min(...writes.filter((write) => !isOld(write)).map(({ endedMs }) => endedMs));
    const lastMs = Math.max(...writes.filter(isOld).map(({ endedMs }) => endedMs));
    return { overlaps: overlapsOf(writes), gapMs: Math.max(0, firstMs - lastMs) };
  };
  return { redis: outcomeOf('redis'), postgres: outcomeOf('postgres') };
}
