// The directories and configuration of a host in the PostgreSQL lab.

import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { prepareQuorated } from '../../../../tools/local-hosts/monitor-process.js';
import { POSTGRES_PORT, PostgresHost, findPostgres } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { LAB_GROUP } from '../hosts/monitor-program.js';
import type { Network } from '../hosts/network.js';
import { BIN } from '../hosts/ts-command.js';
import type { PostgresLabOptions } from './postgres-lab.js';

/** A host before its monitor and agent are started. */
export interface Files {
  readonly number: number;
  readonly address: string;
  /** `address:port` of its server. */
  readonly name: string;
  readonly dir: string;
  readonly server: PostgresHost;
  /** The prefix that runs a command on this host. */
  readonly inside: readonly string[];
}

/** `POSTGRES_BIN` selects another PostgreSQL version. */
export function filesOf(
  network: Network,
  { number, dir: top, lines = [], binDir }: { number: number; dir: string } & PostgresLabOptions,
): Files {
  const [address, dir] = [network.address(number), join(top, `host-${number}`)];
  const name = `${address}:${POSTGRES_PORT}`;
  mkdirSync(dir);
  const server = new PostgresHost({
    dir,
    binDir: binDir ?? process.env['POSTGRES_BIN'] ?? findPostgres(),
    lines: [`lab.server = '${name}'`, ...lines],
  });
  return { number, address, name, dir, server, inside: ['ip', ...network.inside(number)] };
}

/** Returns how to start the monitor. */
export function writeConfig(
  { address, dir, server }: Files,
  all: readonly Files[],
  { group, postgres, pgbackrest }: PostgresLabOptions,
) {
  writeFileSync(join(dir, 'secret'), 'the secret of the lab\n', { mode: 0o600 });
  const repository = pgbackrest && {
    pgbackrest: { stanza: 'main', config_file: join(server.home, 'pgbackrest.conf'), ...pgbackrest },
  };
  const settings = {
    monitor: { secret_file: 'secret' },
    group: { ...server.groupKeys({ ...postgres, ...repository }), ...group },
  };
  const addresses = all.map((each) => each.address);
  const launch = prepareQuorated({ quorated: join(BIN, 'quorated'), settings })({
    address,
    dir,
    group: LAB_GROUP,
    servers: addresses,
    monitors: addresses,
    downAfterMs: 5000,
  });
  chmodSync(join(dir, 'quorate.yaml'), 0o600);
  return launch;
}
