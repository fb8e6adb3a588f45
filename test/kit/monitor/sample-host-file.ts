// The quorate.yaml of the first of three hosts, for tests of the cluster configuration.

import { stringify } from 'yaml';
import { monitorId } from '../../../sentinel/index.js';
import { loadHostFile, type HostFile } from '../../../src/config/load.js';

export const ADDRESSES = ['10.0.0.5', '10.0.0.6', '10.0.0.7'];
export const HOSTS = ADDRESSES.map((address) => monitorId(`${address}:26379`));
export const TELEMETRY = { name: 'telemetry', servers: ADDRESSES };

/** Each referenced file contains its own path. */
export function sampleHostFile(groups: readonly object[] = [TELEMETRY], monitor: object = {}): HostFile {
  const own = { address: ADDRESSES[0], peers: ADDRESSES, without_secret: 'anybody-may-command', ...monitor };
  return loadHostFile(stringify({ monitor: own, groups }, { aliasDuplicateObjects: false }), '/q.yaml', {
    hostName: 'db5',
    readReferencedFile: (path) => ({ text: path, isWorldAccessible: false }),
  });
}
