// What happens to a large, slow or busy Redis in the comparison with Redis Sentinel.

import type { DebianHost } from '../debian-host.js';
import type { Trial } from './trial.js';

export interface Scenario {
  readonly title: string;
  /** How long a save and a load take when there is no real data. Default: no delay. */
  readonly size?: { readonly saveMs?: number; readonly loadMs?: number };
  /** Runs before the pause begins. */
  readonly prepare?: (trial: Trial) => Promise<unknown>;
  /** Resolves when the operator or the client has finished; the group need not have recovered. */
  readonly disturb: (trial: Trial) => Promise<unknown>;
  /** How long a pause lasts after that, unless the group recovers earlier. Default: 10 s. */
  readonly pauseMs?: number;
}

/** Three times `down_after`. */
const SLOW_MS = 15_000;
/** Longer than `reboot_after`, so that the monitors' longest timeout expires. */
const VERY_SLOW_MS = 70_000;

const CRASH = 'systemctl kill --signal KILL redis-server';

export const SCENARIOS: readonly Scenario[] = [
  { title: 'the master restarts', disturb: ({ hosts }) => restart(hosts[0]) },
  {
    title: 'the master restarts with a slow final save',
    size: { saveMs: SLOW_MS },
    disturb: ({ hosts }) => restart(hosts[0]),
  },
  {
    title: 'the master restarts with a slow load',
    size: { loadMs: SLOW_MS },
    disturb: ({ hosts }) => restart(hosts[0]),
  },
  {
    title: 'two servers restart with a slow final save',
    size: { saveMs: SLOW_MS },
    disturb: ({ hosts }) => restart(hosts[0], hosts[1]),
  },
  {
    title: 'all servers restart with a very slow final save',
    size: { saveMs: VERY_SLOW_MS },
    disturb: ({ hosts }) => restart(...hosts),
  },
  {
    title: 'a retrying client sends a slow command',
    size: { saveMs: 20_000 },
    disturb: (trial) => trial.sendSlowCommand(9, 40_000),
  },
  {
    title: 'the replication buffers overflow',
    size: { saveMs: SLOW_MS },
    prepare: limitBuffers,
    disturb: overflowBuffers,
  },
  {
    title: 'a master with an append-only file crashes during a full sync',
    size: { saveMs: SLOW_MS },
    prepare: (trial) => enableAppendOnly(trial).then(() => limitBuffers(trial)),
    disturb: (trial) => overflowBuffers(trial).then(() => trial.hosts[0].run(`sleep 8; ${CRASH}`)),
  },
  {
    title: 'keys expire during a restart of the master',
    prepare: (trial) => evaluate(trial, "for n = 1, 20000 do redis.call('SET', 'session:' .. n, n, 'PX', 2 * n) end"),
    disturb: ({ hosts }) => restart(hosts[0]),
  },
  { title: 'all servers reach maxmemory', disturb: fillMemory },
  {
    title: 'the master crashes after a manual CONFIG REWRITE',
    prepare: (trial) =>
      trial.run(trial.hosts[0], 'redis-cli -e CONFIG SET slowlog-max-len 200; redis-cli -e CONFIG REWRITE'),
    disturb: ({ hosts }) => hosts[0].run(CRASH),
    pauseMs: VERY_SLOW_MS,
  },
  {
    title: 'only the less preferred replica has confirmed a write',
    prepare: (trial) => trial.run(trial.hosts[1], 'redis-cli -e CONFIG SET replica-priority 10'),
    disturb: loseMasterWhilePreferredLags,
  },
];

/** A start may fail, or outlast systemd's timeout, and is then repeated by systemd. */
function restart(...hosts: readonly DebianHost[]): Promise<unknown> {
  return Promise.all(hosts.map((host) => host.attempt('systemctl restart redis-server')));
}

function evaluate(trial: Trial, lua: string): Promise<unknown> {
  return trial.run(trial.hosts[0], `redis-cli -e EVAL "${lua}" 0`);
}

function limitBuffers(trial: Trial): Promise<void> {
  return trial.runOnAll("redis-cli -e CONFIG SET client-output-buffer-limit 'replica 4mb 0 0'");
}

function overflowBuffers(trial: Trial): Promise<unknown> {
  const burst = "for n = 1, 20 do redis.call('SET', 'burst', string.rep('x', 1e6)) end redis.call('DEL', 'burst')";
  return evaluate(trial, burst);
}

function enableAppendOnly(trial: Trial): Promise<void> {
  return trial.runOnAll(`sed -i 's/^appendonly no/appendonly yes/' /etc/redis/redis.conf
    redis-cli -e CONFIG SET appendonly yes
    while redis-cli INFO persistence | grep -qE 'aof_rewrite_(in_progress|scheduled):1'; do sleep 1; done`);
}

/** Each server is filled whenever it is the master, until the operator lifts the limit. */
async function fillMemory(trial: Trial): Promise<void> {
  const used = await trial.run(trial.hosts[0], "redis-cli INFO memory | grep -oP '^used_memory:\\K\\d+'");
  await trial.runOnAll(`redis-cli -e CONFIG SET maxmemory ${Number(used) + 4_000_000}`);
  const fill = `timeout ${SLOW_MS / 1000} redis-cli -r -1 -i 0.01 RPUSH filler $(printf %020000d 0)`;
  // A change of role closes the connection.
  await trial.runOnAll(`while ((SECONDS < ${SLOW_MS / 1000})); do ${fill} >> replies || sleep 0.1; done`);
  await trial.run(trial.hosts[0], 'grep -q ^OOM replies');
  await trial.runOnAll('rm replies; redis-cli -e CONFIG SET maxmemory 0');
}

async function loseMasterWhilePreferredLags(trial: Trial): Promise<void> {
  const [master, preferred] = trial.hosts;
  await preferred.run(`nft 'add table inet lag; add chain inet lag input { type filter hook input priority 0; }
    add rule inet lag input ip saddr ${master.address} tcp sport 6379 drop'`);
  await trial.confirm(100, 1);
  await trial.powerOff(master);
  await preferred.run('nft delete table inet lag');
}
