// Configuration keys of a group with `engine: rabbitmq`.

import * as z from 'zod/mini';
import { portNumber } from '../../platform/values/address.js';
import { optional, optionalList, withDefault } from '../../platform/values/key.js';
import { duration } from '../../platform/values/quantity.js';
import type { Kind } from '../../platform/values/reading.js';
import { text, urlPath } from '../../platform/values/word.js';

const pattern: Kind<string> = {
  form: 'a regular expression',
  read: (input) => {
    try {
      return typeof input === 'string' ? { value: new RegExp(input).source } : NO_PATTERN;
    } catch {
      return NO_PATTERN;
    }
  },
};

const NO_PATTERN = { problem: 'is not a regular expression', hint: "a pattern in quotes, such as '^orders'" };

const rabbitmq = z.strictObject({
  management_port: withDefault(portNumber, 15_672, 'Port of the management plugin, on each node.'),
  path_prefix: optional(urlPath, 'none', "The value of `management.path_prefix` in the nodes' rabbitmq.conf."),
  distribution_port: withDefault(
    portNumber,
    25_672,
    'Port for inter-node traffic. A paused node has only this one open.',
  ),
  cluster_name: optional(text('a name'), 'any name', 'Expected name of the cluster.'),
  vhost: withDefault(text('a name'), '/', 'The virtual host in which the canary message is sent.'),
  queues: withDefault(
    pattern,
    '.*',
    'The queues that must survive the loss of a node. Exclusive and auto-delete queues never count.',
  ),
  check_interval: withDefault(
    duration('500ms', '10m'),
    '10s',
    'Interval between checks of nodes and queues, and between canary messages.',
  ),
  tool_prefix: optionalList(
    text('an argument'),
    'Command that is given `rabbitmqctl`, `rabbitmq-queues` or `rabbitmq-upgrade` to run, with its arguments. By default they are run from `/usr/lib/rabbitmq/bin`.',
  ),
});

export const RABBITMQ_KEYS = { rabbitmq: z.optional(rabbitmq) };

export type RabbitmqSettings = z.output<typeof rabbitmq>;

export function rabbitmqDefaults(): RabbitmqSettings {
  return rabbitmq.parse({});
}
