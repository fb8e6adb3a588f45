import * as z from 'zod/mini';
import { addressSchema, wordSchema } from '../member/member-state.js';

const count = z.int().check(z.gte(0));
const reason = z.string().check(z.maxLength(500));

/** What the program `check` prints. */
export const checkSchema = z.union([
  z.object({ role: z.literal('master'), writable: z.boolean() }),
  z.object({
    role: z.literal('replica'),
    writable: z.boolean(),
    follows: addressSchema,
    linked: z.boolean(),
    down_seconds: z.optional(z.number().check(z.gte(0), z.lte(1e9))),
  }),
]);

export type Check = z.output<typeof checkSchema>;

/** What the program `position` prints. */
export const positionSchema = z.object({ offset: count });

const sightSchema = z.union([
  /** `offset`: null without the program `position`. `downMs`: null unless it is known to have been linked. */
  z.object({
    kind: z.literal('seen'),
    check: checkSchema,
    offset: z.nullable(count),
    downMs: z.nullable(count),
    /** Which program of a failover cannot be run. */
    lack: z.optional(reason),
  }),
  /** `down`: the check has failed. `unclear`: a program hangs, or has printed nonsense. */
  z.object({ kind: z.enum(['down', 'unclear']), reason }),
]);

/** What the agent has found last. */
export type Sight = z.output<typeof sightSchema>;

/** A request of the agent. `done`: the last command that it has finished; `sight` is from after that. */
export const agentStatementSchema = z.object({
  instance: wordSchema,
  sight: sightSchema,
  done: z.nullable(z.object({ id: wordSchema, problem: z.nullable(reason) })),
});

export type AgentStatement = z.output<typeof agentStatementSchema>;

const commandSchema = z.object({
  id: wordSchema,
  kind: z.enum(['promote', 'follow', 'fence', 'unfence']),
  master: z.optional(addressSchema),
});

/** A program that the agent is to run. */
export type AgentCommand = z.output<typeof commandSchema>;

/** The answer of the monitor. `valid_ms`: how long the server may take writes, from the time of the request. */
export const agentAnswerSchema = z.object({ valid_ms: z.number(), command: z.nullable(commandSchema) });
