import * as z from 'zod/mini';
import { optionalList, requiredList, withDefault } from '../../platform/values/key.js';
import { duration } from '../../platform/values/quantity.js';
import { text } from '../../platform/values/word.js';

const argument = text('an argument');

const command = z.strictObject({
  check: requiredList(
    argument,
    'Prints the state of the server as JSON: `role`, `writable`, and on a replica `follows` and `linked`. Fails if the server is down.',
  ),
  position: optionalList(
    argument,
    'Prints `{"offset": N}`: how many bytes of writes the server has. Without it only `linked` shows that a replica is up to date.',
  ),
  promote: requiredList(argument, 'Makes the server a master that takes no writes yet.'),
  follow: requiredList(argument, 'Makes the server a replica of the one in `QUORATE_MASTER`.'),
  fence: requiredList(argument, 'Ends all writes to the server. It must also work when the server is down.'),
  unfence: requiredList(argument, 'Lets the master take writes.'),
  check_interval: withDefault(duration('50ms', '1m'), '500ms', 'Time between two runs of `check` and `position`.'),
  timeout: withDefault(duration('100ms', '10m'), '3s', 'How long each of these programs may run. Then it is killed.'),
});

/** The keys of a group with `engine: command`. */
export const COMMAND_KEYS = { command: z.optional(command) };

/** The values below `command:`. */
export type CommandSettings = z.output<typeof command>;
