// Configuration keys of a group with `engine: galera`.

import * as z from 'zod/mini';
import { portNumber } from '../../platform/values/address.js';
import { optional, withDefault } from '../../platform/values/key.js';
import { duration } from '../../platform/values/quantity.js';
import { absolutePath, text } from '../../platform/values/word.js';

const galera = z.strictObject({
  cluster_name: optional(text('a name'), 'any name', 'Expected `wsrep_cluster_name`.'),
  group_port: withDefault(
    portNumber,
    4567,
    'Port for replication between the members. An entry in `servers` with this port is an arbitrator (`garbd`).',
  ),
  check_interval: withDefault(
    duration('500ms', '10m'),
    '10s',
    'Interval between checks of logins, server variables and flow control.',
  ),
  max_latency: optional(duration('1ms', '10s'), 'no limit', 'Replication latency above which a node is reported.'),
  position_file: withDefault(
    absolutePath,
    '/run/quorate-galera/position',
    'Where `quorate-galera-position` records the last transaction of the stopped local node.',
  ),
});

export const GALERA_KEYS = { galera: z.optional(galera) };

export type GaleraSettings = z.output<typeof galera>;

export function galeraSettings(values: { readonly galera: GaleraSettings | undefined }): GaleraSettings {
  return values.galera ?? galera.parse({});
}
