// Configuration keys of a group with `engine: command`.

import * as z from 'zod/mini';
import { optionalList, requiredList, withDefault } from '../../platform/values/key.js';
import { duration } from '../../platform/values/quantity.js';
import { text } from '../../platform/values/word.js';

const argument = text('an argument');

const command = z.strictObject({
  check: requiredList(
    argument,
    'Prints the server state as JSON: `role`, `writable`, and on a replica `follows` and `linked`. Fails if the server is down.',
  ),
  position: optionalList(
    argument,
    'Prints `{"offset": N}`: how many bytes of writes the server has. Without it only `linked` shows that a replica is up to date.',
  ),
  promote: requiredList(argument, 'Makes the server a master, still fenced.'),
  follow: requiredList(argument, 'Makes the server a replica of the one in `QUORATE_MASTER`.'),
  fence: requiredList(argument, 'Stops all writes to the server. Must also work when the server is down.'),
  unfence: requiredList(argument, 'Lets the master accept writes.'),
  reinit: optionalList(
    argument,
    'For `ts reinit`: replaces the data with a copy from `QUORATE_MASTER`, and follows it. It may take a day.',
  ),
  check_interval: withDefault(duration('50ms', '1m'), '500ms', 'Interval between runs of `check` and `position`.'),
  timeout: withDefault(duration('100ms', '10m'), '3s', 'Timeout after which each of these programs is killed.'),
});

export const COMMAND_KEYS = { command: z.optional(command) };

export type CommandSettings = z.output<typeof command>;
