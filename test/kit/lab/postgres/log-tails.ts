// The logs with which a failed test is explained.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PostgresHost } from '../../../../tools/local-hosts/postgres/postgres-host.js';

/** The last lines that each host's monitor, agent and server have logged. */
export function logTails(hosts: readonly PostgresHost[], count = Number(process.env['LINES'] ?? 25)): string {
  return hosts
    .flatMap(({ home, logFile }) => [join(home, '../quorated.log'), join(home, '../agent.log'), logFile])
    .filter(existsSync)
    .map((file) => `--- ${file}\n${readFileSync(file, 'utf8').trimEnd().split('\n').slice(-count).join('\n')}\n`)
    .join('');
}
