// Who decides, what makes a majority, and which monitor is local to a server.

import { isRuleOn } from '../model/config.js';
import type { Former } from '../model/group-state.js';
import { hostOf, type MonitorId, type ServerId } from '../model/ids.js';
import { votesNeeded } from '../model/quorum.js';
import type { Kernel, KernelView, LocalMonitorCache } from './state.js';

/** Every server of the group, in the order of the group state. */
export function serversOf({ config, record: { groupState } }: KernelView): readonly ServerId[] {
  return groupState?.order ?? config.servers;
}

/** Every monitor whose vote counts. While the voters change, these are the old and the new ones. */
export function votersOf(kernel: KernelView): readonly MonitorId[] {
  const next = kernel.record.groupState?.next?.voters;
  const listed = next === undefined ? currentVoters(kernel) : [...new Set([...currentVoters(kernel), ...next])];
  return kernel.removedAtUnixMs === null ? listed : listed.filter((voter) => voter !== kernel.config.self);
}

/** A removed monitor stops counting itself. The electorates stay as they are, so no majority becomes smaller. */
export function noteRemoval(kernel: Kernel, atUnixMs: number | null): void {
  kernel.removedAtUnixMs = atUnixMs;
  kernel.localMonitors.source = null;
}

/** The current voters by the group state. */
export function currentVoters({ config, record: { groupState } }: KernelView): readonly MonitorId[] {
  return groupState?.voters ?? config.voters;
}

/** Whether the monitor's votes, epochs and views count. */
export function isMember(kernel: KernelView, monitor: MonitorId): boolean {
  return votersOf(kernel).includes(monitor);
}

/** The monitor that decides alone, if the master is fixed. */
export function soleVoterOf({ record }: KernelView): MonitorId | undefined {
  return record.groupState?.soleVoter;
}

/** The current voters whose majority decides. */
export function decidingVoters(kernel: KernelView): readonly MonitorId[] {
  const soleVoter = soleVoterOf(kernel);
  return soleVoter === undefined ? currentVoters(kernel) : [soleVoter];
}

/** The sets of voters whose majorities are required: two during joint consensus. */
export function electorates(kernel: KernelView): readonly (readonly MonitorId[])[] {
  const next = kernel.record.groupState?.next ?? null;
  if (next === null) return [decidingVoters(kernel)];
  return isRuleOn(kernel.config, 'both-majorities') ? [decidingVoters(kernel), next.voters] : [next.voters];
}

/** Whether the voters for which `holds` is true are enough to decide. */
export function isEnough(
  kernel: KernelView,
  holds: (voter: MonitorId) => boolean,
  quorum = configuredQuorum(kernel),
): boolean {
  return electorates(kernel).every((voters) => voters.filter(holds).length >= votesNeeded(voters.length, quorum ?? 0));
}

/** How many of these voters are needed for a decision. The setting can only raise that above a majority. */
export function neededOf(kernel: KernelView, voters: readonly MonitorId[]): number {
  return votesNeeded(voters.length, configuredQuorum(kernel) ?? 0);
}

export function configuredQuorum(kernel: KernelView): number | null {
  return soleVoterOf(kernel) === undefined ? kernel.config.quorum : null;
}

/** Whether both have the same voters, in any order. */
export function isSameElectorate(a: readonly MonitorId[], b: readonly MonitorId[]): boolean {
  return a.length === b.length && a.every((voter) => b.includes(voter));
}

/** The record of this monitor's removal; null if it is a member or never was. */
export function ownRemoval(kernel: KernelView): Former | null {
  const { self } = kernel.config;
  if (isMember(kernel, self)) return null;
  const recorded = kernel.record.groupState?.former.findLast(({ monitor }) => monitor === self) ?? null;
  if (recorded !== null || kernel.removedAtUnixMs === null) return recorded;
  const server = serversOf(kernel).find((each) => hostOf(each) === hostOf(self)) ?? null;
  return { monitor: self, server, atUnixMs: kernel.removedAtUnixMs };
}

/** The voter that shares its host with the server; null if the host has several voters or several servers. */
export function localMonitorOf(kernel: KernelView, server: ServerId): MonitorId | null {
  const { byServer } = cacheOf(kernel);
  const known = byServer.get(server);
  if (known !== undefined) return known;
  const host = hostOf(server);
  const here = votersOf(kernel).filter((voter) => hostOf(voter) === host);
  const beside = serversOf(kernel).filter((other) => hostOf(other) === host);
  const localMonitor = here.length === 1 && beside.length === 1 ? (here[0] ?? null) : null;
  byServer.set(server, localMonitor);
  return localMonitor;
}

export function isLocalServer(kernel: KernelView, server: ServerId): boolean {
  return localMonitorOf(kernel, server) === kernel.config.self;
}

export function localServer(kernel: KernelView): ServerId | null {
  const cache = cacheOf(kernel);
  cache.own ??= { server: serversOf(kernel).find((server) => isLocalServer(kernel, server)) ?? null };
  return cache.own.server;
}

/** The server that this monitor fences: the local one, even after this host's removal. Null if there is none. */
export function guardedServer(kernel: KernelView): ServerId | null {
  const removal = ownRemoval(kernel);
  return removal === null ? localServer(kernel) : removal.server;
}

/**
 * The master, if it is local and this monitor may hold a lease for it. A switchover allows that only to the run that
 * has planned it, because no other knows whether the successor has been made the master.
 */
export function localMaster(kernel: KernelView): ServerId | null {
  const { groupState } = kernel.record;
  if (groupState?.master === undefined || groupState.phase === 'promoting') return null;
  if (groupState.phase === 'switchover' && kernel.written?.groupState !== groupState) return null;
  return isLocalServer(kernel, groupState.master) ? groupState.master : null;
}

function cacheOf({ localMonitors, record, config }: KernelView): LocalMonitorCache {
  const source = record.groupState ?? config;
  if (localMonitors.source === source) return localMonitors;
  Object.assign(localMonitors, { source, own: null });
  localMonitors.byServer.clear();
  return localMonitors;
}
