// The greetings with which two monitors identify themselves, and their encoding.

import * as z from 'zod/mini';
import type { MonitorId } from '../../../../sentinel/index.js';
import { parseJson } from '../../../platform/json.js';
import { countSchema as count, monitorSchema as monitor } from '../../../platform/values/schemas.js';
import { MAX_SECRETS } from '../../../platform/secrets.js';

/** Version of the protocol between monitors. Both ends must have the same. */
export const LINK_PROTOCOL = 17;

/** The command that starts a handshake. */
export const LINK_COMMAND = ['QUORATE', 'LINK'] as const;

export interface Identity {
  /** `host:resp_port`. */
  readonly monitor: MonitorId;
  /** 40 hex digits: the run ID in the Sentinel protocol. */
  readonly runId: string;
  /** 32 random hex digits, new at each start. They distinguish processes with the same configuration. */
  readonly instance: string;
  /** Display name. */
  readonly name: string;
  /** The version of Quorate. */
  readonly version: string;
}

export interface Greeting extends Identity {
  /** 64 random hex digits, new for each connection. */
  readonly nonce: string;
  /** The monitor that the sender expects at the other end. */
  readonly peer: MonitorId;
}

/** The first message of the dialler. */
export interface Opening extends Greeting {
  /** One for each secret of the dialler, the preferred secret first. */
  readonly proofs: readonly string[];
}

/** The acceptor's reply. */
export interface Challenge extends Greeting {
  /** Index of the proof in the opening whose secret both ends know; null without a secret. */
  readonly chosen: number | null;
}

/** The result of parsing a greeting. */
export type Read<T extends Greeting> =
  | { readonly kind: 'greeting'; readonly greeting: T }
  | { readonly kind: 'otherProtocol'; readonly protocol: number }
  | { readonly kind: 'malformed' };

const word = z.string().check(z.maxLength(256));
const hex = (digits: number) => z.string().check(z.regex(new RegExp(`^[0-9a-f]{${digits}}$`)));
const greeting = {
  monitor,
  runId: hex(40),
  instance: hex(32),
  name: word,
  version: word,
  nonce: hex(64),
  peer: monitor,
};
const openingSchema: z.ZodMiniType<Opening> = z.object({
  ...greeting,
  proofs: z.array(hex(64)).check(z.maxLength(MAX_SECRETS)),
});
const challengeSchema: z.ZodMiniType<Challenge> = z.object({ ...greeting, chosen: z.nullable(count) });
const headSchema = z.object({ protocol: z.int() });

export function encodeGreeting(fields: Opening | Challenge): string {
  return JSON.stringify({ protocol: LINK_PROTOCOL, ...fields });
}

export function readOpening(text: string): Read<Opening> {
  return read(text, openingSchema);
}

export function readChallenge(text: string): Read<Challenge> {
  return read(text, challengeSchema);
}

/** The version is read first, to distinguish a greeting of another version from garbage. */
function read<T extends Greeting>(text: string, schema: z.ZodMiniType<T>): Read<T> {
  const json = parseJson(text);
  const head = headSchema.safeParse(json);
  if (!head.success) return { kind: 'malformed' };
  if (head.data.protocol !== LINK_PROTOCOL) return { kind: 'otherProtocol', protocol: head.data.protocol };
  const fields = schema.safeParse(json);
  return fields.success ? { kind: 'greeting', greeting: fields.data } : { kind: 'malformed' };
}
