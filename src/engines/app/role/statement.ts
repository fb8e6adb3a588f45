import * as z from 'zod/mini';
import {
  healthyReport,
  serverId,
  type Fault,
  type ProbeResult,
  type ServerId,
  type ServerReport,
} from '../../../../sentinel/index.js';
import { readAddress } from '../../../platform/endpoint/host-port.js';
import { parseJson } from '../../../platform/json.js';

/** An order to a process. A missing field changes nothing. */
export interface Order {
  readonly role?: 'active' | 'standby';
  /** The active process that a standby may have to replace. */
  readonly follows?: ServerId;
  /** Whether an active process does its work. */
  readonly works?: boolean;
  /** New work waits for this time at most; 0 ends the pause. */
  readonly pause_ms?: number;
}

/** The state of a process, in its answer to each request. */
export interface Statement {
  readonly kind: 'statement';
  /** Changes when the process is started again. */
  readonly instance: string;
  readonly pid: number;
  /** Null: the process is active. */
  readonly follows: ServerId | null;
  /** False for every standby. */
  readonly works: boolean;
}

/** Why there is no such answer. */
export interface Failure {
  readonly kind: 'failure';
  readonly result: Exclude<ProbeResult, ServerReport>;
  /** The rest of a sentence that begins with the address of the process. */
  readonly why: string;
}

const common = {
  instance: z.string().check(z.regex(/^[\w.:-]{1,100}$/)),
  pid: z.int().check(z.positive()),
};
const schema = z.discriminatedUnion('role', [
  z.object({ ...common, role: z.literal('active'), works: z.boolean() }),
  z.object({
    ...common,
    role: z.literal('standby'),
    follows: z.string().check(z.refine((text) => readAddress(text) !== null)),
  }),
]);

/** Reads the answer of a process. */
export function readStatement({ status, text }: { status: number; text: string }): Statement | Failure {
  if (status === 401) return faulty('wrong-password', 'does not accept the login');
  if (status === 403) return faulty('no-permission', 'does not obey this login');
  if (status !== 200) return faulty('other-engine', `answers with the HTTP status ${status}`);
  const { data } = schema.safeParse(parseJson(text));
  if (data === undefined) return faulty('other-engine', 'answers without telling its role');
  const { instance, pid } = data;
  return data.role === 'active'
    ? { kind: 'statement', instance, pid, follows: null, works: data.works }
    : { kind: 'statement', instance, pid, follows: serverId(data.follows), works: false };
}

/** Something answers, but it is no application process that this monitor may lead. */
export function faulty(fault: Fault, detail: string): Failure {
  return { kind: 'failure', result: { kind: 'faulty', fault, detail }, why: detail };
}

/** All processes have the same position, because they have no data. */
export const POSITION = { lineage: 'app', offset: 0, ancestors: [] };

/** The same as a report for the core. */
export function reportOf({ instance, follows, works }: Statement): ServerReport {
  return { ...healthyReport(instance, follows), position: POSITION, isFenced: follows === null ? !works : null };
}
