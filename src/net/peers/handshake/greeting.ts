// The greetings with which two monitors identify themselves, and their encoding. It is the same in all protocols, so
// that any two versions can tell each other why they do not match. Protocol N consists of the messages of feature level N.

import * as z from 'zod/mini';
import { supportsLevel, type Levels, type MonitorId } from '../../../../sentinel/index.js';
import { parseJson } from '../../../platform/json.js';
import { countSchema as count, levelsSchema, monitorSchema as monitor } from '../../../platform/values/schemas.js';
import { MAX_SECRETS } from '../../../platform/secrets.js';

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

/** The oldest and the newest protocol of a build, which are also its feature levels. */
export interface Protocols extends Levels {
  /** The feature level of the cluster; null until the monitor has a cluster configuration. */
  readonly level: number | null;
}

export interface Greeting extends Identity {
  readonly protocols: Protocols;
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

export const protocolsSchema: z.ZodMiniType<Protocols> = z.extend(levelsSchema, { level: z.nullable(count) });

const word = z.string().check(z.maxLength(256));
const hex = (digits: number) => z.string().check(z.regex(new RegExp(`^[0-9a-f]{${digits}}$`)));
const greeting = {
  monitor,
  runId: hex(40),
  instance: hex(32),
  name: word,
  version: word,
  protocols: protocolsSchema,
  nonce: hex(64),
  peer: monitor,
};
const openingSchema: z.ZodMiniType<Opening> = z.object({
  ...greeting,
  proofs: z.array(hex(64)).check(z.maxLength(MAX_SECRETS)),
});
const challengeSchema: z.ZodMiniType<Challenge> = z.object({ ...greeting, chosen: z.nullable(count) });

export function encodeGreeting(fields: Opening | Challenge): string {
  return JSON.stringify(fields);
}

/** Null if the text is malformed. */
export function readOpening(text: string): Opening | null {
  return openingSchema.safeParse(parseJson(text)).data ?? null;
}

/** Null if the text is malformed. */
export function readChallenge(text: string): Challenge | null {
  return challengeSchema.safeParse(parseJson(text)).data ?? null;
}

/** The highest protocol that both speak. Null if there is none, or if one does not support the cluster's level. */
export function commonProtocol(a: Protocols, b: Protocols): number | null {
  const common = { oldest: Math.max(a.oldest, b.oldest), newest: Math.min(a.newest, b.newest) };
  return supportsLevel(common, clusterLevel(a, b) ?? common.newest) ? common.newest : null;
}

/** The level never falls, so the monitor with the lower one has missed a revision. */
export function clusterLevel(a: Protocols, b: Protocols): number | null {
  return a.level === null || b.level === null ? (a.level ?? b.level) : Math.max(a.level, b.level);
}
