// Step-down, drain and priority changes through MongoDB's own commands. Nothing is forced, and votes never change.

import { majorityOf, type ServerId } from '../../../sentinel/index.js';
import { pause } from '../../platform/timers.js';
import type { Steering } from '../contract/engine.js';
import { lagSecondsOf, type MemberView } from './documents.js';
import type { MongoMember, ReplicaSet } from './member.js';

/** How long the primary waits for a successor to catch up, and how long it then stays unelectable. */
const CATCH_UP_SECONDS = 10;
const STEP_DOWN_SECONDS = 60;
/** How long a drained member stays unelectable, unless it restarts. */
const FREEZE_SECONDS = 3600;
/** Enough for a new connection with TLS and a login. */
const REFRESH_TIMEOUT_MS = 3000;
export const COMMAND_TIMEOUT_MS = 15_000;
const ELECTION_TIMEOUT_MS = 35_000;

export function steerMongodb(set: ReplicaSet): Steering {
  const freeze = (server: ServerId, seconds: number) =>
    set.members.get(server)?.client.run({ replSetFreeze: seconds }, COMMAND_TIMEOUT_MS);
  const stateOf = (server: ServerId) => set.members.get(server)?.view?.own.stateStr;
  return {
    whyNeeded: (server) => {
      const primary = primaryOf(set);
      return typeof primary === 'string' ? primary : whyNeeded(set, primary.view, server);
    },
    leads: (server) => stateOf(server) === 'PRIMARY',
    stepDown: () => stepDown(set),
    setOrder: (order) => setOrder(set, order),
    drain: async (server) => {
      const moved = stateOf(server) === 'PRIMARY' ? `${await stepDown(set)} ` : '';
      if (stateOf(server) !== 'SECONDARY') return `${moved}${server} cannot become primary.`;
      await freeze(server, FREEZE_SECONDS);
      return `${moved}${server} will not seek election.`;
    },
    undrain: async (server) => {
      if (stateOf(server) === 'SECONDARY') await freeze(server, 0);
      return `${server} may become primary.`;
    },
  };
}

interface Primary {
  readonly member: MongoMember;
  readonly view: MemberView;
}

/** The single primary, or the reason why changes are refused. */
function primaryOf(set: ReplicaSet): Primary | string {
  const [problem] = [...set.members.values()].flatMap((member) => member.membersProblem() ?? []);
  return problem ?? solePrimary(set);
}

/** Like `primaryOf`, but also while the members differ from the servers. */
export function solePrimary({ members }: ReplicaSet): Primary | string {
  const [primary, second] = [...members.values()].flatMap((member) =>
    member.view?.own.stateStr === 'PRIMARY' ? [{ member, view: member.view }] : [],
  );
  return second === undefined ? (primary ?? 'no member is primary') : 'two members claim to be primary';
}

export async function freshPrimary(set: ReplicaSet, find = primaryOf): Promise<Primary | string> {
  await Promise.all([...set.members.values()].map((member) => member.refresh(REFRESH_TIMEOUT_MS)));
  return find(set);
}

export async function requirePrimary(set: ReplicaSet, find = primaryOf): Promise<Primary> {
  const primary = await freshPrimary(set, find);
  if (typeof primary === 'string') throw new Error(primary);
  return primary;
}

/**
 * Writes with `w: majority` need data-bearing members, so arbiters do not count. Nor does a member that this monitor
 * cannot query: its name is unknown, so it may be the server itself.
 */
function whyNeeded({ members }: ReplicaSet, view: MemberView, server: ServerId): string | null {
  const { status, config, own } = view;
  const voters = config.members.filter(({ votes }) => votes > 0).map(({ host }) => host);
  const working = status.members.filter(({ stateStr }) => ['PRIMARY', 'SECONDARY'].includes(stateStr));
  const seenAs = (name: string) => [...members.values()].find((member) => member.view?.own.name === name);
  const unseen = working.find(({ name }) => seenAs(name) === undefined);
  if (unseen !== undefined) return `${unseen.name} is working according to the primary, but cannot be queried`;
  const left = working.filter(
    ({ name }) => voters.includes(name) && seenAs(name)?.server !== server && seenAs(name)?.isInDoubt === false,
  );
  const needed = majorityOf(voters.length);
  if (left.length < needed) return `${left.length} voting members with data would be left, and ${needed} are needed`;
  return own.name === members.get(server)?.name && successorsIn(view).length === 0 ? NO_SUCCESSOR : null;
}

const NO_SUCCESSOR = 'no electable secondary has caught up';

function successorsIn({ status, config }: MemberView): readonly string[] {
  const isNear = (name: string): boolean =>
    (lagSecondsOf(status, name) ?? Number.POSITIVE_INFINITY) <= CATCH_UP_SECONDS;
  const isElectable = (name: string): boolean =>
    config.members.some(({ host, priority }) => host === name && priority > 0);
  return status.members.flatMap(({ name, stateStr }) =>
    stateStr === 'SECONDARY' && isElectable(name) && isNear(name) ? name : [],
  );
}

export async function stepDown(set: ReplicaSet): Promise<string> {
  const { member, view } = await requirePrimary(set);
  if (successorsIn(view).length === 0) throw new Error(NO_SUCCESSOR);
  await member.client.run(
    { replSetStepDown: STEP_DOWN_SECONDS, secondaryCatchUpPeriodSecs: CATCH_UP_SECONDS },
    COMMAND_TIMEOUT_MS,
  );
  return `${await awaitPrimary(set, (server) => server !== member.server)} is now the primary.`;
}

/** Members with priority 0 retain it. Votes are unchanged, so one reconfiguration suffices. */
async function setOrder(set: ReplicaSet, order: readonly ServerId[]): Promise<string> {
  const { member } = await requirePrimary(set);
  const names = order.map((server) => set.members.get(server)?.name ?? null);
  if (new Set(order).size !== set.servers.length || order.length !== set.servers.length)
    throw new Error(`list each of these servers exactly once: ${set.servers.join(', ')}`);
  if (names.includes(null)) throw new Error(`${order[names.indexOf(null)]} has never responded`);
  const config = await member.readConfig(COMMAND_TIMEOUT_MS);
  if (config.members.some(({ host, priority }) => host === names[0] && priority === 0))
    throw new Error(`${order[0]} has priority 0, so it cannot become primary`);
  const members = config.members.map((each) => ({
    ...each,
    priority: each.priority === 0 ? 0 : names.length - names.indexOf(each.host),
  }));
  if (members.some(({ priority }, index) => priority !== config.members[index]?.priority))
    await member.client.run(
      { replSetReconfig: { ...config, members, version: config.version + 1 } },
      COMMAND_TIMEOUT_MS,
    );
  await awaitPrimary(set, (server) => server === order[0]);
  return `The priorities follow the order ${order.join(', ')}; ${order[0]} is the primary.`;
}

async function awaitPrimary(set: ReplicaSet, isWanted: (server: ServerId) => boolean): Promise<ServerId> {
  const untilMs = set.timers.nowMs() + ELECTION_TIMEOUT_MS;
  while (set.timers.nowMs() < untilMs) {
    const primary = await freshPrimary(set);
    if (typeof primary !== 'string' && isWanted(primary.member.server)) return primary.member.server;
    await pause(set.timers, 50);
  }
  throw new Error('it accepted the command but has not elected that primary yet: see ts show server');
}
