// Adds and removes one member of a replica set. No reconfiguration is forced, so MongoDB itself rejects a concurrent one,
// and withholds the vote of a new member until that has the data.

import * as z from 'zod/mini';
import { majorityOf, type ServerId } from '../../../sentinel/index.js';
import { identifyMember, waitingStep, type MemberChange, type MemberStep } from '../contract/members.js';
import type { MemberView, SetConfig } from './documents.js';
import type { ReplicaSet } from './member.js';
import { requireEmptyNewcomer } from './newcomer.js';
import { COMMAND_TIMEOUT_MS, freshPrimary, requirePrimary, solePrimary, stepDown } from './steering.js';

const MAX_VOTERS = 7;

export async function planMembers(set: ReplicaSet, { kind, server }: MemberChange): Promise<readonly MemberStep[]> {
  const { view } = await requirePrimary(set, solePrimary);
  const members = view.status.members.map(({ name, health }) => ({ name, isUp: health !== 0 }));
  const name = identifyMember(server, set.members, members)?.name;
  if (kind === 'remove') return name === undefined ? [] : removal(set, view, name);
  const sync = waitingStep(set.timers, `synchronizing ${server}`, () => hasJoined(set, name ?? server));
  return name === undefined ? [await addition(set, view, server), sync] : [sync];
}

async function addition(set: ReplicaSet, view: MemberView, server: ServerId): Promise<MemberStep> {
  const unready = view.config.members.find(({ host }) => !isReady(view, host));
  if (unready !== undefined) throw new Error(`${unready.host} is down or not in sync: repair or remove it first`);
  if (votersOf(view).length >= MAX_VOTERS)
    throw new Error(`a replica set has at most ${MAX_VOTERS} voters: remove one first`);
  await requireEmptyNewcomer(set, server, view.status.set);
  const { members } = view.config;
  const id = 1 + Math.max(...members.map((each) => Number(each['_id'])));
  // With a higher priority it would take over as soon as it has caught up.
  const priority = Math.min(...members.flatMap((each) => each.priority || []));
  return {
    text: `adding ${server} to ${view.status.set}`,
    run: () => reconfigure(set, view.config, [...members, { _id: id, host: server, votes: 1, priority }]),
  };
}

function removal(set: ReplicaSet, view: MemberView, name: string): readonly MemberStep[] {
  const voters = votersOf(view).filter(({ host }) => host !== name);
  const left = voters.filter(({ host, arbiterOnly }) => arbiterOnly !== true && isReady(view, host)).length;
  const needed = majorityOf(voters.length);
  if (left < needed)
    throw new Error(`${left} voting members with data would be left, and ${needed} are needed: start or add one first`);
  const remaining = view.config.members.filter(({ host }) => host !== name);
  return [
    ...(view.own.name === name ? [{ text: `stepping down ${name}`, run: () => stepDown(set) }] : []),
    waitingStep(set.timers, 'waiting for a writable primary', () => hasWritablePrimary(set)),
    { text: `removing ${name} from ${view.status.set}`, run: () => reconfigure(set, view.config, remaining) },
  ];
}

/** Fails if the configuration has changed since the plan was made from `config`. */
async function reconfigure(set: ReplicaSet, config: SetConfig, members: SetConfig['members']): Promise<void> {
  const { member, view } = await requirePrimary(set, solePrimary);
  if (view.config.version !== config.version) throw new Error('the replica set was reconfigured in the meantime');
  const replSetReconfig = { ...config, members, version: config.version + 1 };
  await member.client.run({ replSetReconfig, maxTimeMS: COMMAND_TIMEOUT_MS }, 2 * COMMAND_TIMEOUT_MS);
}

/** A primary that has just been elected accepts no reconfiguration before it is writable. */
async function hasWritablePrimary(set: ReplicaSet): Promise<boolean> {
  const primary = await freshPrimary(set, solePrimary);
  if (typeof primary === 'string') return false;
  const reply = await primary.member.client.run({ hello: 1 }, COMMAND_TIMEOUT_MS);
  return z.object({ isWritablePrimary: z.literal(true) }).safeParse(reply).success;
}

async function hasJoined(set: ReplicaSet, name: string): Promise<boolean> {
  const primary = await freshPrimary(set, solePrimary);
  if (typeof primary === 'string') return false;
  return isReady(primary.view, name) && primary.view.status.votingMembersCount === votersOf(primary.view).length;
}

function votersOf({ config }: MemberView): SetConfig['members'] {
  return config.members.filter(({ votes }) => votes > 0);
}

function isReady({ status }: MemberView, member: string): boolean {
  return status.members.some(
    ({ name, stateStr }) => name === member && ['PRIMARY', 'SECONDARY', 'ARBITER'].includes(stateStr),
  );
}
