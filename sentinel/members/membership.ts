// Computes and reports membership changes.

import { isSameOrder, MAX_FORMER, type Former, type GroupState, type Membership } from '../model/group-state.js';
import type { ServerId } from '../model/ids.js';
import type { Change } from '../model/request.js';
import { currentVoters, isSameElectorate, ownRemoval, serversOf } from '../kernel/index.js';
import { emitEvent, unixMs, type State } from '../state/state.js';

export type MemberChange = Extract<Change, { kind: 'add' | 'remove' }>;

/** The members by the group state, or by the configuration while there is no group state. */
export function membershipOf(state: State): Membership {
  return { order: serversOf(state), voters: currentVoters(state), former: state.record.groupState?.former ?? [] };
}

/** The members after the change. Adding a present member or removing an absent one changes no voters and no servers. */
export function afterChange(state: State, change: MemberChange): Membership {
  return change.kind === 'add' ? added(membershipOf(state), change) : afterLoss(state, [change]);
}

export function reportMemberChanges(state: State, before: GroupState | null, after: GroupState): void {
  if (before === null || before.order === after.order) return;
  for (const monitor of missing(after.voters, before.voters)) emitEvent(state, { kind: 'memberAdded', monitor });
  for (const monitor of missing(before.voters, after.voters)) emitEvent(state, { kind: 'memberRemoved', monitor });
  for (const server of missing(after.order, before.order)) emitEvent(state, { kind: 'memberAdded', server });
  for (const server of missing(before.order, after.order)) emitEvent(state, { kind: 'memberRemoved', server });
}

/** Reports once that this host was removed, as soon as this monitor hears of it. */
export function maybeReportRemoval(state: State, before: GroupState | null): void {
  const removal = ownRemoval(state);
  if (removal === null || before?.former.some(({ monitor }) => monitor === removal.monitor) === true) return;
  const { self, group } = state.config;
  emitEvent(state, { kind: 'hostRemoved', monitor: self, removal: { group, ...removal } });
}

/** The membership after removing all of these hosts in one step. */
export function afterLoss(state: State, hosts: readonly Pick<Former, 'monitor' | 'server'>[]): Membership {
  return hosts.reduce((now, gone) => removed(now, gone, unixMs(state)), membershipOf(state));
}

function added(now: Membership, { monitor, server, before }: Extract<Change, { kind: 'add' }>): Membership {
  const isNewVoter = monitor !== null && !now.voters.includes(monitor);
  return {
    voters: isNewVoter ? [...now.voters, monitor] : now.voters,
    order: server === null || now.order.includes(server) ? now.order : insert(now.order, server, before),
    former: now.former.filter((each) => !isAbout(each, { monitor, server })),
  };
}

function removed(now: Membership, gone: Pick<Former, 'monitor' | 'server'>, atUnixMs: number): Membership {
  const entry = { monitor: gone.monitor, server: gone.server, atUnixMs };
  return {
    voters: now.voters.filter((voter) => voter !== gone.monitor),
    order: now.order.filter((server) => server !== gone.server),
    former: [...now.former.filter((each) => !isAbout(each, gone)), entry].slice(-MAX_FORMER),
  };
}

/** Whether the entry is about the same monitor, or the same server. */
export function isAbout(former: Former, { monitor, server }: Pick<Former, 'monitor' | 'server'>): boolean {
  const isMonitor = former.monitor !== null && former.monitor === monitor;
  return isMonitor || (former.server !== null && former.server === server);
}

/** Whether both have the same voters, and the same servers in the same order. */
export function isSameMembership(a: Membership, b: Membership): boolean {
  return isSameElectorate(a.voters, b.voters) && isSameOrder(a.order, b.order);
}

function insert(order: readonly ServerId[], server: ServerId, before: ServerId | null): readonly ServerId[] {
  const index = before === null ? -1 : order.indexOf(before);
  return index < 0 ? [...order, server] : order.toSpliced(index, 0, server);
}

function missing<T>(all: readonly T[], others: readonly T[]): readonly T[] {
  return all.filter((each) => !others.includes(each));
}
