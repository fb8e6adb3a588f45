// The servers of a second Redis group in the lab, each with a client that never leaves it. No file lists the group.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ProcessHandle } from '../../../../tools/local-hosts/process-handle.js';
import { prepareRedis } from '../../../../tools/local-hosts/redis-process.js';
import type { ClientPlan } from '../clients/client-plan.js';
import { startOn, startScript } from '../hosts/lab-host.js';
import { quoratedProgram } from '../hosts/monitor-program.js';
import type { Lab } from '../lab.js';
import { readHistory, type Write } from '../writes/write-history.js';

export const SECOND_GROUP = 'cache';
const PORT = 6380;
const WRITE_EVERY_MS = 20;

export interface SecondGroup {
  /** Its entry in the cluster configuration. */
  readonly entry: { readonly name: string; readonly [key: string]: unknown };
  /** Starts the servers that a monitor has killed. */
  restart(): Promise<void>;
  writes(): readonly Write[];
}

/** The processes end with the lab. */
export async function startSecondGroup({ hosts, network }: Lab): Promise<SecondGroup> {
  const servers: ProcessHandle[] = [];
  const endpoints = hosts.map(({ address }) => ({ address, port: PORT }));
  const lines = ['appendonly yes'];
  // Each removal of the group would delete the include from redis.conf, and nobody would add it again.
  const options = quoratedProgram().redisLines.flatMap((line) => `--${line}`.split(' '));
  const logOf = (dir: string): string => join(dir, `${SECOND_GROUP}.writes`);
  for (const { number, address, dir } of hosts) {
    const server = { address, port: PORT };
    const master = number === 1 ? null : (endpoints[0] ?? null);
    const launch = prepareRedis({ ...server, dir: join(dir, SECOND_GROUP), master, lines });
    servers.push(await startOn(network, number, { ...launch, args: [...launch.args, ...options] }));
    const argument: ClientPlan = {
      key: `beside-${number}`,
      everyMs: WRITE_EVERY_MS,
      logFile: logOf(dir),
      group: SECOND_GROUP,
      monitors: [],
      server,
    };
    await startScript({
      script: 'clients/client.ts',
      name: `${SECOND_GROUP}-client`,
      argument,
      host: number,
      dir,
      network,
    });
  }
  return {
    entry: { name: SECOND_GROUP, servers: endpoints.map(({ address }) => `${address}:${PORT}`), down_after: '1s' },
    restart: async () => void (await Promise.all(servers.map((server) => server.restart()))),
    writes: () => hosts.flatMap(({ number, dir }) => readHistory(`beside-${number}`, readFileSync(logOf(dir), 'utf8'))),
  };
}
