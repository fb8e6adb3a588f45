// Schemas for the output of the operator's programs, and for the messages between agent and monitor.

import * as z from 'zod/mini';
import { addressSchema, nameSchema } from '../member/member-state.js';

const count = z.int().check(z.gte(0));
const reason = z.string().check(z.maxLength(500));

/** The output of `check`. */
export const checkSchema = z.union([
  z.object({ role: z.literal('master'), writable: z.boolean() }),
  z.object({
    role: z.literal('replica'),
    writable: z.boolean(),
    follows: addressSchema,
    linked: z.boolean(),
    incomplete: z.optional(z.boolean()),
    down_seconds: z.optional(z.number().check(z.gte(0), z.lte(1e9))),
  }),
]);

export type Check = z.output<typeof checkSchema>;

/** The output of `position`. */
export const positionSchema = z.object({ offset: count });

const observationSchema = z.union([
  /** `offset` is null without a `position` program. `downMs` is null unless the link is known to have been up. */
  z.object({
    kind: z.literal('seen'),
    check: checkSchema,
    offset: z.nullable(count),
    downMs: z.nullable(count),
    /** Describes a program that a failover needs but that cannot be run. */
    missingProgram: z.optional(reason),
  }),
  /** `down`: the check failed. `unclear`: a program timed out or printed invalid output. */
  z.object({ kind: z.enum(['down', 'unclear']), reason }),
]);

/** The result of the agent's latest check. */
export type Observation = z.output<typeof observationSchema>;

/** `done` is the last command that the agent finished; `observation` was made after it. */
export const agentHeartbeatSchema = z.object({
  instance: nameSchema,
  observation: observationSchema,
  done: z.nullable(z.object({ id: nameSchema, problem: z.nullable(reason) })),
  /** A monitor has had this agent unfence the server. */
  was_unfenced: z.optional(z.boolean()),
});

export type AgentHeartbeat = z.output<typeof agentHeartbeatSchema>;

export const REINIT_TIMEOUT_MS = 24 * 3_600_000;

const commandSchema = z.object({
  id: nameSchema,
  kind: z.enum(['promote', 'follow', 'fence', 'unfence', 'reinit']),
  master: z.optional(addressSchema),
});

export type AgentCommand = z.output<typeof commandSchema>;

/** `valid_ms` is how long the server may accept writes, measured from the request. */
export const agentResponseSchema = z.object({ valid_ms: z.number(), command: z.nullable(commandSchema) });
