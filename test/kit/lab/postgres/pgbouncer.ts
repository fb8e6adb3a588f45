// PgBouncer in front of the PostgreSQL lab's virtual address.

import { chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { APP, GROUP_PASSWORD, POSTGRES_PORT } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { findProgram } from '../../../../tools/local-hosts/programs.js';
import { startOn } from '../hosts/lab-host.js';
import { TOOL_PATH } from '../hosts/system-tool.js';
import { CLIENT_HOST, type PostgresLab, type PostgresLabOptions } from './postgres-lab.js';

export const VIRTUAL_ADDRESS = '10.77.0.100';
export const PGBOUNCER = { host: `10.77.0.${CLIENT_HOST}`, port: 6432 };

export const POOLED: PostgresLabOptions = {
  group: { virtual_addresses: [{ address: `${VIRTUAL_ADDRESS}/32`, interface: 'eth0' }] },
  postgres: { pgbouncer: [PGBOUNCER.host] },
};

/** Runs on the client host until the lab is closed. */
export async function startPgbouncer(lab: PostgresLab): Promise<void> {
  const dir = join(lab.dir, 'pgbouncer');
  const { name, uid, gid } = lab.host(1).server.owner;
  mkdirSync(dir);
  chownSync(dir, uid, gid);
  writeFileSync(join(dir, 'users'), `"${APP}" ""\n"quorate" "${GROUP_PASSWORD}"\n`);
  writeFileSync(
    join(dir, 'hba'),
    `host pgbouncer quorate 0.0.0.0/0 scram-sha-256\nhost ${APP} ${APP} 0.0.0.0/0 trust\n`,
  );
  const settings = [
    'listen_addr = *',
    'unix_socket_dir =',
    'pool_mode = transaction',
    'admin_users = quorate',
    'auth_type = hba',
    `auth_hba_file = ${dir}/hba`,
    `auth_file = ${dir}/users`,
  ];
  const lines = [
    '[databases]',
    `${APP} = host=${VIRTUAL_ADDRESS} port=${POSTGRES_PORT}`,
    '[pgbouncer]',
    ...settings,
    'server_login_retry = 0.1',
  ];
  writeFileSync(join(dir, 'ini'), `${lines.join('\n')}\n`);
  const command = findProgram({ name: 'pgbouncer', path: TOOL_PATH });
  await startOn(lab.network, CLIENT_HOST, {
    name: 'pgbouncer',
    command,
    args: ['-u', name, join(dir, 'ini')],
    cwd: dir,
    logFile: join(dir, 'log'),
  });
}
