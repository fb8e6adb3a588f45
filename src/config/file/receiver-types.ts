// The keys that each type of notification receiver takes, and which of them the cluster shares.

import { url } from '../../platform/values/word.js';

export const RECEIVER_TYPES = ['mail', 'webhook', 'amqp', 'syslog', 'program'] as const;

interface Rules {
  readonly schemes: readonly string[];
  readonly required: readonly string[];
  readonly shared: readonly string[];
  readonly own: readonly string[];
}

/**
 * A URL is never shared: it may be a secret itself, and it decides who gets the host's password. Nor are the events of
 * a program, because they decide when it runs.
 */
const RULES: Readonly<Record<(typeof RECEIVER_TYPES)[number], Rules>> = {
  mail: {
    schemes: ['smtp', 'smtps'],
    required: ['url', 'from', 'to'],
    shared: ['events', 'from', 'to'],
    own: ['url', 'password_file'],
  },
  webhook: { schemes: ['http', 'https'], required: ['url'], shared: ['events'], own: ['url', 'secret_file'] },
  amqp: {
    schemes: ['amqp', 'amqps'],
    required: ['url'],
    shared: ['events', 'exchange'],
    own: ['url', 'password_file'],
  },
  syslog: { schemes: ['udp'], required: ['url'], shared: ['events'], own: ['url'] },
  program: { schemes: [], required: ['command'], shared: [], own: ['command', 'events', 'groups', 'sentinel_script'] },
};

export const receiverUrl = url(...Object.values(RULES).flatMap(({ schemes }) => schemes));

export function sharedReceiverKeysOf(type: unknown): readonly string[] {
  return ['name', 'type', ...(rulesOf(type)?.shared ?? [])];
}

/** Undefined for an unknown type. */
export function rulesOf(type: unknown): Rules | undefined {
  return Object.entries(RULES).find(([name]) => name === type)?.[1];
}
