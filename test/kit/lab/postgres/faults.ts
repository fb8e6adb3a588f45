// Faults for the PostgreSQL lab.

import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { POSTGRES_PORT } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { timelinesIn } from '../../../../src/engines/postgres/agent/server/files.js';
import { titleOf } from '../../../../src/engines/postgres/agent/server/processes.js';
import { waitFor } from '../../wait-for.js';
import { runTool } from '../hosts/system-tool.js';
import type { Files, PostgresLab, PostgresLabHost } from './postgres-lab.js';

/** Lines for postgresql.conf, with which replay waits for a reader until somebody terminates that. */
export const READERS_BLOCK_REPLAY = ['max_standby_streaming_delay = -1', 'max_standby_archive_delay = -1'];

/** Signals the first server process whose title matches, or by default the postmaster. */
export function signalOne({ server }: Files, name: NodeJS.Signals, title?: RegExp): void {
  const pid = server.pids().find((each) => title?.test(titleOf(each)) !== false);
  if (pid !== undefined) process.kill(pid, name);
}

/** Drops packets from other hosts to the server. Its monitor remains reachable. `match` narrows the rule. */
export function closePort(lab: PostgresLab, { number }: Files, match = ''): void {
  const inHost = [...lab.network.inside(number), 'nft'];
  const rule = `iifname "eth0" tcp dport ${POSTGRES_PORT} ${match} drop`;
  runTool(
    'ip',
    [...inHost, '-f', '-'],
    `table inet closed {\n chain input {\n type filter hook input priority 0;\n ${rule}\n }\n}\n`,
  );
  lab.untilRepaired(() => void runTool('ip', [...inHost, 'delete', 'table', 'inet', 'closed']));
}

/** Drops only new connections, as a full conntrack table does. */
export function dropNewConnections(lab: PostgresLab, host: Files): void {
  closePort(lab, host, 'tcp flags & (syn | ack) == syn');
}

/** Delays every fsync of the server, including processes that it starts later. */
export function slowDisk(lab: PostgresLab, { server }: Files, delayMs: number): void {
  const calls = ['-e', 'trace=fsync,fdatasync', '-e', `inject=fsync,fdatasync:delay_enter=${delayMs}ms`];
  const pids = server.pids().flatMap((pid) => ['-p', String(pid)]);
  const child = spawn('strace', ['-f', '-qq', '-o', '/dev/null', ...calls, ...pids], { stdio: 'ignore' });
  lab.untilRepaired(() => void child.kill());
}

/** Whether strace has attached to the server. */
export function isTraced({ server }: Files): boolean {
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
