// Membership changes in a watched cluster. An engine plans them from the cluster's present state, so a change that was
// interrupted continues when it is requested again.

import { hostOf, type ServerId } from '../../../sentinel/index.js';
import { AppError } from '../../platform/errors.js';
import { pause, type Timers } from '../../platform/timers.js';

/** The server is listed in the group: before it is added to the cluster, and until it has been removed. */
export interface MemberChange {
  readonly kind: 'add' | 'remove';
  readonly server: ServerId;
}

export interface MemberStep {
  /** What the step does, as a gerund phrase. */
  readonly text: string;
  /** Rejects with the reason for a failure, or with AppError E_BUSY if the cluster only needs more time. */
  run(): Promise<unknown>;
}

/** A member as its cluster reports it. */
export interface ClusterMember {
  readonly name: string;
  readonly isUp: boolean;
}

/**
 * The member that is the server, or null if it is none. `servers` has the name that each has reported, if any. Throws
 * unless the other servers and the other members match.
 */
export function identifyMember(
  server: ServerId,
  servers: ReadonlyMap<ServerId, { readonly name: string | null }>,
  members: readonly ClusterMember[],
): ClusterMember | null {
  const nameOf = (each: ServerId): string | undefined =>
    servers.get(each)?.name ?? members.find(({ name }) => name === each || name.endsWith(`@${hostOf(each)}`))?.name;
  const [own, others] = [nameOf(server), [...servers.keys()].filter((each) => each !== server).map(nameOf)];
  const unclaimed = members.filter(({ name }) => !others.includes(name));
  // A server that has been down since the group started is known only by elimination.
  const found = unclaimed.find(({ name, isUp }) =>
    own === undefined ? !isUp && unclaimed.length === 1 && members.length > others.length : name === own,
  );
  const rest = members.filter((member) => member !== found).map(({ name }) => name);
  if (rest.length === others.length && others.every((name) => name === undefined || rest.includes(name)))
    return found ?? null;
  throw new Error(
    `its members ${members.map(({ name }) => name).join(', ')} cannot be matched with the servers of the group: complete any earlier change, start or undrain the servers, or correct the list of servers with ts config edit`,
  );
}

const WAIT = { timeoutMs: 20_000, everyMs: 1000 };

/** A step that changes nothing. */
export function waitingStep(timers: Timers, text: string, isDone: () => Promise<boolean>): MemberStep {
  return {
    text,
    run: async () => {
      const untilMs = timers.nowMs() + WAIT.timeoutMs;
      while (!(await isDone())) {
        if (timers.nowMs() >= untilMs) throw new AppError('E_BUSY', text);
        await pause(timers, WAIT.everyMs);
      }
    },
  };
}
