// Everyday faults that persist until `repair`: slow disks, a blocked port, a request flood, and failing saves.

import { spawn } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { PORTS } from '../../../tools/local-hosts/free-ports.js';
import { findProgram } from '../../../tools/local-hosts/programs.js';
import type { Lab } from './lab.js';
import { runTool, TOOL_PATH } from './hosts/system-tool.js';

/** The Redis lab or the PostgreSQL lab. */
type AnyLab = Pick<Lab, 'network'> & { untilRepaired(undo: () => void): void };

/** The extra fsync latency of a busy hard disk or a throttled volume. */
const SLOW_FLUSH_MS = 150;

/** Delays every fsync of all monitors, until `repair` or until the monitor exits. */
export function slowDisks(lab: Lab): void {
  for (const { number } of lab.hosts) slowDisk(lab, number, SLOW_FLUSH_MS);
}

export function slowDisk(lab: Lab, host: number, delayMs: number): void {
  delayFlushes(lab, [lab.host(host).monitor.pid()], delayMs);
}

/** Delays every fsync of these processes, and of those that they start later. */
export function delayFlushes(lab: AnyLab, pids: readonly number[], delayMs: number): void {
  const calls = ['-e', 'trace=fsync,fdatasync', '-e', `inject=fsync,fdatasync:delay_enter=${delayMs}ms`];
  const args = ['-f', '-qq', '-o', '/dev/null', ...calls, ...pids.flatMap((pid) => ['-p', String(pid)])];
  runUntilRepaired(lab, findProgram({ name: 'strace', path: TOOL_PATH }), args);
}

/** Drops packets from other hosts to this host's server. Its monitor remains reachable. */
export function closeServerPort(lab: Lab, host: number): void {
  lab.noteLapse(host);
  dropIncoming(lab, host, `tcp dport ${PORTS.redis}`);
}

/** Drops the packets from other hosts that match an nftables expression. */
export function dropIncoming(lab: AnyLab, host: number, match: string): void {
  const inHost = [...lab.network.inside(host), 'nft'];
  const chain = `chain input {\n type filter hook input priority 0;\n iifname "eth0" ${match} drop\n }`;
  runTool('ip', [...inHost, '-f', '-'], `table inet closed {\n ${chain}\n}\n`);
  lab.untilRepaired(() => void runTool('ip', [...inHost, 'delete', 'table', 'inet', 'closed']));
}

/** Floods all monitors with unauthenticated requests, some of them expensive. */
export function floodMonitors(lab: Lab): void {
  const script = join(import.meta.dirname, '../../../tools/bench/load/resp-flood.ts');
  const targets = lab.hosts.map(({ address }) => `${address}:${PORTS.resp}`);
  const command = [process.execPath, '--import', 'tsx', script, ...targets];
  runUntilRepaired(lab, findProgram({ name: 'ip', path: TOOL_PATH }), [
    ...lab.network.inside(lab.clientHost),
    ...command,
  ]);
}

/** Makes the server's saves fail, so that it refuses writes. */
export async function stopSaving(lab: Lab, host: number): Promise<void> {
  const server = lab.host(host);
  // A directory in place of the file makes every save fail.
  const file = join(server.dir, 'dump.rdb');
  rmSync(file, { force: true });
  mkdirSync(file);
  lab.untilRepaired(async () => {
    rmSync(file, { recursive: true });
    try {
      await server.ask('redis', 'CONFIG', 'SET', 'save', '');
    } catch {
      // A replica exits if it cannot save its master's data. Its next process will not have the setting.
      await lab.server(host).ended();
    }
  });
  await server.ask('redis', 'CONFIG', 'SET', 'save', '3600 1');
  // SCHEDULE defers the save if an AOF rewrite is in progress.
  await server.ask('redis', 'BGSAVE', 'SCHEDULE');
}

function runUntilRepaired(lab: AnyLab, command: string, args: readonly string[]): void {
  const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  lab.untilRepaired(() => void child.kill());
}
