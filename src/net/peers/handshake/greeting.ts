// The opening and the greetings, with which two monitors identify themselves. They are the same in all protocols, so
// that any two versions can tell each other why they do not match. Protocol N consists of the messages of feature level N.

import * as z from 'zod/mini';
import { supportsLevel, type Levels, type MonitorId } from '../../../../sentinel/index.js';
import { parseJson } from '../../../platform/json.js';
import { countSchema as count, levelsSchema, monitorSchema as monitor } from '../../../platform/values/schemas.js';
import { printable } from '../../../platform/values/printable.js';
import { MAX_SECRETS } from '../../../platform/secrets.js';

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
}

/** The dialler's first message, which is not encrypted. */
export interface Opening {
  readonly from: MonitorId;
  readonly to: MonitorId;
  /** One for each secret of the dialler, the preferred secret first. */
  readonly keyIds: readonly string[];
}

const word = z.string().check(z.maxLength(256));
const hex = (digits: number) => z.string().check(z.regex(new RegExp(`^[0-9a-f]{${digits}}$`)));
const openingSchema = z.object({
  from: monitor,
  to: monitor,
  keyIds: z.array(hex(64)).check(z.maxLength(MAX_SECRETS)),
});
const greetingSchema = z.object({
  runId: hex(40),
  instance: hex(32),
  name: word,
  version: z.pipe(word, z.transform(printable)),
  protocols: z.extend(levelsSchema, { level: z.nullable(count) }),
});

/** Null if the text is malformed. */
export function readOpening(text: string): Opening | null {
  return openingSchema.safeParse(parseJson(text)).data ?? null;
}

/** `sender` is the monitor that TLS has authenticated. Null if the text is malformed. */
export function readGreeting(text: string, sender: MonitorId): Greeting | null {
  const { data } = greetingSchema.safeParse(parseJson(text));
  return data === undefined ? null : { ...data, monitor: sender };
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
