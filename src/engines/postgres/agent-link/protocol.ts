import { join } from 'node:path';
import * as z from 'zod/mini';
import { MAX_MEMBERS, epoch, monitorId, serverId } from '../../../../sentinel/index.js';
import { readAddress } from '../../../platform/endpoint/host-port.js';
import type { Home } from '../../contract/engine-kind.js';

/** Where the agent of a group listens. Only the monitor and root may enter this directory. */
export function agentSocket({ directory, group }: Pick<Home, 'directory' | 'group'>): string {
  return join(directory, `postgres-${group}.sock`);
}

/** A time that means the same in all processes of a host, in ms. */
export function hostNowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

const address = z.string().check(z.refine((id) => readAddress(id) !== null));
const server = z.pipe(address, z.transform(serverId));
const monitor = z.pipe(address, z.transform(monitorId));
const group = z.object({
  servers: z.readonly(z.array(server).check(z.maxLength(MAX_MEMBERS))),
  leaving: z.optional(server),
  voters: z.readonly(z.array(monitor).check(z.maxLength(MAX_MEMBERS))),
  master: z.nullable(server),
  detachment: z.optional(z.object({ master: server, epoch: z.pipe(z.int().check(z.gte(0)), z.transform(epoch)) })),
});

const commandSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('status'), group: z.nullable(group) }),
  z.object({ kind: z.enum(['ended', 'promote', 'fence', 'dismiss', 'resume', 'stop']) }),
  z.object({ kind: z.literal('unfence'), highestTimeline: z.optional(z.uint32()) }),
  z.object({
    kind: z.literal('follow'),
    master: server,
    mayDiscard: z.boolean(),
    isSuccessor: z.optional(z.boolean()),
  }),
  z.object({ kind: z.literal('unlogged') }),
  z.object({ kind: z.literal('hold'), forMs: z.number() }),
  z.object({ kind: z.literal('copy'), master: server }),
]);

/** What a monitor wants of its agent. `ended`: the port refuses; see to it that no process of the server is left. */
export type AgentCommand = z.output<typeof commandSchema>;

/** The one line that a monitor sends on a connection. The times are those of `hostNowMs`. */
export const requestSchema = z.object({ command: commandSchema, sentAtMs: z.number(), untilMs: z.number() });

export type Request = z.output<typeof requestSchema>;

const problem = z.object({ fault: z.enum(['not-ready', 'other-cluster']), detail: z.string() });

/** Why the agent cannot look after its server, and what the operator must do. */
export type Problem = z.output<typeof problem>;

const concern = z.object({ word: z.nullable(z.string()), text: z.nullable(z.string()) });
const count = z.number().check(z.gte(0));
const name = z.string().check(z.regex(/^\w[\w.-]{0,200}$/));
const position = z.object({
  lineage: z.string(),
  offset: count,
  ancestors: z.readonly(z.array(z.object({ lineage: z.string(), forkOffset: count }))),
});
const table = z.object({ database: z.string(), table: z.string(), rows: count, deleted: count, csv: name, sql: name });
const found = z.object({
  position: z.nullable(position),
  fork: z.nullable(z.object({ lineage: z.string(), offset: count, bytes: count })),
  writes: z.nullable(count),
  remarks: z.readonly(z.array(z.string())),
  tables: z.optional(z.readonly(z.array(table))),
});

/** The lines that the agent sends. The last one is of the first six kinds. */
export const answerSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('done') }),
  z.object({ kind: z.literal('failed'), reason: z.string() }),
  /** `process`: `none` only when no process of the server is left. `restarts`: the agent has stopped it for a moment. */
  z.object({
    kind: z.literal('status'),
    process: z.enum(['runs', 'restarts', 'none']),
    problem: z.nullable(problem),
    concerns: z.readonly(z.array(concern)),
  }),
  z.object({ kind: z.literal('tables'), names: z.readonly(z.array(z.string())) }),
  z.object({ kind: z.literal('copied'), found }),
  z.object({ kind: z.literal('nothing'), why: z.string(), position: z.nullable(position) }),
  z.object({ kind: z.literal('bytes'), file: name, base64: z.string() }),
  z.object({ kind: z.literal('progress'), percent: count }),
]);

export type Answer = z.output<typeof answerSchema>;

/** What the agent knows of its server. */
export type AgentStatus = Extract<Answer, { readonly kind: 'status' }>;
