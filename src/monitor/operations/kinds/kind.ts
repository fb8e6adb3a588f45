// What defines a kind of operation: how a request becomes a plan, and the steps that follow from the plan's arguments.

import type * as z from 'zod/mini';
import type { MonitorId } from '../../../../sentinel/index.js';
import type { OperationCommand, OperationRequest } from '../../../api/operation.js';
import type { Role } from '../../../config/cluster/access.js';
import type { AppError } from '../../../platform/errors.js';
import type { Judge } from '../../cluster/consequences.js';
import type { Services } from './parts.js';

export interface KindDefinition<Args> {
  /** An operation with losses needs `admin` in any case. */
  readonly role: Exclude<Role, 'read'>;
  /** The fields of a request that apply to this kind, besides `kind`, `timeout` and the consent. */
  readonly fields: readonly (keyof OperationRequest)[];
  /** The arguments are stored on all hosts, so they contain no secret. */
  readonly args: z.ZodMiniType<Args>;
  /** Changes nothing. Returns a sentence if there is nothing to do, and throws an AppError to refuse. */
  plan(request: Submitted, services: Services): Promise<Plan<Args> | string>;
  /** Has no side effects. The number of steps depends only on the fields that no step amends. */
  steps(args: Args): readonly Step<Args>[];
}

export interface Submitted extends OperationRequest {
  /** Who has submitted it, for the history. */
  readonly by: string;
  readonly isDryRun: boolean;
  /** The operations that the cluster remembers, oldest first. */
  readonly earlier: readonly {
    readonly id: number;
    readonly kind: string;
    readonly step: number;
    readonly args: object;
  }[];
}

export interface Plan<Args> {
  /** Begins with a verb, as in `drain 10.0.0.5`. */
  readonly title: string;
  /** Absent if it concerns a host or the cluster. */
  readonly group?: string | undefined;
  /** The groups whose history gets an entry. Default: `group`. */
  readonly groups?: readonly string[];
  readonly args: Args;
  /** What it will do, as sentences. */
  readonly lines: readonly string[];
  /** See `Consequences`. */
  readonly risks?: readonly string[];
  readonly losses?: readonly string[];
}

/** Work that one monitor does. Another monitor may repeat it after any part of it, so it must be idempotent. */
export interface Work<Args> {
  /** Begins with a capital, as in `Restarting 10.0.0.6:5432`. */
  readonly title: string;
  /** The monitors that can do it: a list, or whichever vote in a group at the time. Default: all. */
  readonly hosts?: readonly MonitorId[] | { readonly votersOf: string };
  /** Rejects with an AppError. */
  run(context: StepContext<Args>): Promise<unknown>;
}

export interface Step<Args> extends Work<Args> {
  readonly isSkipped?: boolean;
  /** How long it waits for one of its hosts, and for a transient error to pass. Default: the operation's timeout. */
  readonly patienceMs?: number;
  /** Makes a failure harmless: the operation logs this warning, and goes on. */
  readonly warning?: (error: AppError) => string;
  /** Runs, until it succeeds, if the operation stops at this step. That may be before the step has begun. */
  readonly undo?: Work<Args> | undefined;
  /** What stays changed if the operation stops at this step, after `undo`. One or more sentences. */
  readonly leaves: string;
  /** The operation's client runs a command of the operator, and no monitor runs this step. */
  readonly command?: OperationCommand;
}

export interface StepContext<Args> extends Services {
  /** Whether an earlier attempt at this step may have been interrupted. */
  readonly isRepeated: boolean;
  /** Aborted by a cancellation, and when another monitor has taken over. */
  readonly signal: AbortSignal;
  /** Adds a line to the log. */
  readonly say: (text: string) => void;
  /** Records in the group's history that the operation has made this request, so that `ts why` names it as the cause. */
  readonly noteRequest: (group: string, request: 'a drain' | 'a change of master', startedAtMs: number) => void;
  readonly judge: Judge;
  readonly setPercent: (percent: number | null) => void;
  /** Changes the arguments of the later steps. It is stored when this step ends. */
  readonly amend: (changes: Partial<Args>) => void;
  /** Repeats `attempt` after transient errors, which the operation shows meanwhile. Default: the step's patience. */
  readonly retry: <T>(attempt: () => T | Promise<T>, patienceMs?: number) => Promise<T>;
  /** Waits until `missing` returns null instead of a reason. Rejects with E_TIMEOUT. */
  readonly waitFor: (missing: () => string | null | Promise<string | null>, patienceMs?: number) => Promise<void>;
}

/** A kind whose arguments are not known by type. */
export type Kind = KindDefinition<object>;

export function defineKind<Args extends object>(definition: KindDefinition<Args>): Kind {
  return definition;
}

export const UNCHANGED = 'Nothing was changed.';

/** For a request that the monitors answer within seconds, unless something is wrong. */
export const BRIEF_MS = 30_000;
