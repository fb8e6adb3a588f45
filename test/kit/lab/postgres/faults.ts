// Faults for the PostgreSQL lab.

import { readFileSync } from 'node:fs';
import { POSTGRES_PORT } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { timelinesIn } from '../../../../src/engines/postgres/agent/server/files.js';
import { titleOf } from '../../../../src/engines/postgres/agent/server/processes.js';
import { waitFor } from '../../wait-for.js';
import type { Files, PostgresLab, PostgresLabHost } from './postgres-lab.js';
import { dropIncoming } from '../persistent-faults.js';

/** Lines for postgresql.conf, with which replay waits for a reader until somebody terminates that. */
export const READERS_BLOCK_REPLAY = ['max_standby_streaming_delay = -1', 'max_standby_archive_delay = -1'];

/** Signals the first server process whose title matches, or by default the postmaster. */
export function signalOne({ server }: Files, name: NodeJS.Signals, title?: RegExp): void {
  const pid = server.pids().find((each) => title?.test(titleOf(each)) !== false);
  if (pid !== undefined) process.kill(pid, name);
}

/** Drops packets from other hosts to the server. Its monitor remains reachable. `match` narrows the rule. */
export function closePort(lab: PostgresLab, { number }: Files, match = ''): void {
  dropIncoming(lab, number, `tcp dport ${POSTGRES_PORT} ${match}`);
}

/** Drops only new connections, as a full conntrack table does. */
export function dropNewConnections(lab: PostgresLab, host: Files): void {
  closePort(lab, host, 'tcp flags & (syn | ack) == syn');
}

/** Whether strace has attached to the server. */
export function isTraced({ server }: Pick<Files, 'server'>): boolean {
  return !/^TracerPid:\s+0$/m.test(readFileSync(`/proc/${server.pids()[0]}/status`, 'latin1'));
}

/** Resolves as soon as one of these servers has WAL of a new timeline. */
export async function awaitFork(hosts: readonly PostgresLabHost[]): Promise<PostgresLabHost> {
  const lastTimeline = ({ server }: PostgresLabHost): number => Math.max(...timelinesIn(server).withWal);
  const before = hosts.map(lastTimeline);
  const forked = () => hosts.find((host, index) => lastTimeline(host) !== before[index]);
  await waitFor('a new timeline', () => forked() !== undefined);
  return forked() as PostgresLabHost;
}
