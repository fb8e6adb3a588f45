// Starts the servers of all groups: real ones, or stand-ins.

import { join } from 'node:path';
import type { Launch } from '../../local-hosts/process-handle.js';
import { askRedis } from '../../local-hosts/redis-client.js';
import { prepareRedis, replicationObstacle } from '../../local-hosts/redis-process.js';
import { ROOT } from '../../root.js';
import {
  addressOf,
  FIRST_HOST,
  FIRST_PORT,
  groupsOf,
  HOSTS,
  MAX_PROMPT_GROUPS,
  nameOf,
  portOf,
  type RunPlan,
} from './plan.js';
import type { StandInPlan } from './stand-in/host.js';

/** Keeps a process within the usual limit of open files. */
const STAND_INS_PER_PROCESS = 1000;
/** The period of Sentinel's hello messages. */
const HOLD_MS = 2000;

/** Each monitor gets the servers that its documentation asks for: Quorate's start fenced. */
export function prepareServers(plan: RunPlan, host: number, dir: string): readonly Launch[] {
  const [address, startsFenced] = [addressOf(host), plan.monitor === 'quorate'];
  const master = host === FIRST_HOST ? null : addressOf(FIRST_HOST);
  if (!plan.hasStandIns) {
    const lines = startsFenced ? [`include ${join(ROOT, 'conf/redis-managed.conf')}`] : [];
    return groupsOf(plan).map((group) => {
      const port = portOf(group);
      const upstream = master === null ? null : { address: master, port };
      return prepareRedis({ address, port, dir: join(dir, nameOf(group)), master: upstream, lines });
    });
  }
  const holdMs = plan.groups > MAX_PROMPT_GROUPS ? HOLD_MS : 0;
  return Array.from({ length: Math.ceil(plan.groups / STAND_INS_PER_PROCESS) }, (_, part) => {
    const groups = groupsOf(plan).filter((group) => Math.floor(group / STAND_INS_PER_PROCESS) === part);
    const replicationPort = FIRST_PORT - 1 - part;
    const argument: StandInPlan = { address, ports: groups.map(portOf), replicationPort, master, startsFenced, holdMs };
    return {
      name: `the stand-ins of host ${host}`,
      command: process.execPath,
      args: ['--import', 'tsx', join(ROOT, 'tools/bench/scale/stand-in/main.ts'), JSON.stringify(argument)],
      cwd: ROOT,
      logFile: join(dir, `stand-ins-${part}.log`),
    };
  });
}

/** Null if the group's first master has all its replicas; otherwise the reason. */
export function serverObstacle(group: number): Promise<string | null> {
  const master = { address: addressOf(FIRST_HOST), port: portOf(group) };
  return replicationObstacle(askRedis({ ...master, command: ['INFO', 'replication'] }), HOSTS.length - 1);
}
