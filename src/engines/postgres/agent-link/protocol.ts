// The protocol between a monitor and its agent: one JSON document per line, over a Unix socket.

import { join } from 'node:path';
import * as z from 'zod/mini';
import { MAX_MEMBERS, epoch, monitorId, serverId } from '../../../../sentinel/index.js';
import { readAddress } from '../../../platform/endpoint/host-port.js';
import type { Home } from '../../contract/engine-kind.js';
import { deadlineSchema } from '../../contract/guard.js';
import { JOB_RESPONSES, jobSchema } from '../../contract/jobs.js';
import { SHARED_SETTINGS } from '../host/keys.js';

/** Only the monitor and root have access to this directory. */
export function agentSocket({ directory, group }: Pick<Home, 'directory' | 'group'>): string {
  return join(directory, `postgres-${group}.sock`);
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
  policy: z.optional(
    z.object({
      acknowledgements: z.uint32(),
      mayBeStale: z.boolean(),
      leaseMs: z.number(),
      isKillForbidden: z.optional(z.boolean()),
    }),
  ),
});
const commits = z.optional(z.object({ acknowledgements: z.uint32(), when_alone: z.enum(['wait', 'continue']) }));

const endpoints = z.array(z.object({ host: z.string(), port: z.nullable(z.uint32()) }));
const shared = z.object({ ...SHARED_SETTINGS, never_synchronous: endpoints });
export type SharedSettings = z.output<typeof shared>;

const hosts = z.readonly(z.array(z.string()).check(z.maxLength(64)));
const addresses = z.object({ virtualAddresses: hosts, readerAddresses: hosts });
export type Addresses = z.output<typeof addresses>;

const commandSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('status'),
    group: z.nullable(group),
    commits,
    shared: z.optional(shared),
    addresses: z.optional(addresses),
  }),
  z.object({ kind: z.literal('promote'), commits }),
  z.object({ kind: z.literal('guard'), deadline: z.nullable(deadlineSchema) }),
  z.object({ kind: z.enum(['ended', 'fence', 'dismiss', 'resume', 'suspend', 'wake', 'kill']) }),
  z.object({ kind: z.literal('demote-suspended'), isBlocked: z.boolean() }),
  z.object({ kind: z.literal('unfence'), highestTimeline: z.optional(z.uint32()), isGuarded: z.optional(z.boolean()) }),
  z.object({
    kind: z.literal('follow'),
    master: server,
    mayDiscard: z.boolean(),
    isSuccessor: z.optional(z.boolean()),
  }),
  z.object({ kind: z.literal('release'), mayUnfence: z.boolean() }),
  z.object({ kind: z.literal('unlogged') }),
  z.object({ kind: z.literal('hold'), forMs: z.number() }),
  z.object({ kind: z.literal('copy'), master: server }),
  z.object({ kind: z.literal('job'), job: jobSchema, highestTimeline: z.uint32() }),
]);

/** `ended`: the port refuses connections; ensure that no server process remains. */
export type AgentCommand = z.output<typeof commandSchema>;

/** Times are on the `hostNowMs` clock. */
export const requestSchema = z.object({ command: commandSchema, sentAtMs: z.number(), untilMs: z.number() });

export type AgentRequest = z.output<typeof requestSchema>;

const problem = z.object({ fault: z.enum(['not-ready', 'other-cluster']), detail: z.string() });

/** Why the agent cannot manage its server, and what the operator must do. */
export type Problem = z.output<typeof problem>;

const concern = z.object({
  word: z.nullable(z.string()),
  text: z.nullable(z.string()),
  isNotice: z.optional(z.literal(true)),
});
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

/** `bytes` and `progress` are intermediate responses; any other kind completes the command. */
export const responseSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('done') }),
  ...JOB_RESPONSES,
  /** `process` is `none` only if no server process remains, and `restarts` if the agent stopped it temporarily. */
  z.object({
    kind: z.literal('status'),
    process: z.enum(['runs', 'restarts', 'none']),
    isStopping: z.optional(z.literal(true)),
    isSuspended: z.optional(z.literal(true)),
    hasStandbySignal: z.optional(z.literal(true)),
    problem: z.nullable(problem),
    concerns: z.readonly(z.array(concern)),
  }),
  z.object({ kind: z.literal('tables'), names: z.readonly(z.array(z.string())) }),
  z.object({ kind: z.literal('copied'), found }),
  z.object({ kind: z.literal('nothing'), why: z.string(), position: z.nullable(position) }),
  z.object({ kind: z.literal('bytes'), file: name, base64: z.string() }),
]);

export type AgentResponse = z.output<typeof responseSchema>;

export type AgentStatus = Extract<AgentResponse, { readonly kind: 'status' }>;
