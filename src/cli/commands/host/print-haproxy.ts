import { EXIT } from '../../../platform/errors.js';
import { readHostConfig } from '../../client/host-config.js';
import type { GroupOptions } from '../../client/options.js';
import type { Io } from '../../terminal/io.js';
import { groupsNamed, ownConfigFile, readOwnConfig } from './own-config.js';

/** `ts print haproxy`: prints a haproxy.cfg that sends clients to the master, and readers to the replicas. */
export async function printHaproxy(io: Io, options: GroupOptions): Promise<number> {
  const { groups, httpPort } = readOwnConfig(io, options);
  const wanted = groupsNamed(groups, options.group);
  const { haproxyFile } = await import('./haproxy-file.js');
  const tls = (await readHostConfig(ownConfigFile(io, options)))?.tls ?? null;
  const caFile = tls === null ? null : (tls.caFile ?? '@system-ca');
  io.stdout.write(haproxyFile({ groups, wanted, httpPort, caFile }));
  return EXIT.ok;
}
