// Tracks a primary's standbys, and computes `synchronous_standby_names`.

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { neverSynchronous } from '../../host/keys.js';
import { awaitedStandbys, type Facts } from '../../sql/facts.js';
import { identifier } from '../../sql/session.js';
import { isManagedSyncNames, isMemberName, parseSyncNames } from '../../sql/sync-names.js';
import { NO_STANDBY } from '../server/writes.js';
import type { AgentContext } from './context.js';

/** Records each standby's last reply, because a connection can outlive its peer. */
export class StandbyTracker {
  readonly #replies = new Map<string, { readonly replyTime: string | null; readonly atMs: number }>();
  #primarySinceMs: number;

  constructor(nowMs: number) {
    this.#primarySinceMs = nowMs;
  }

  note(facts: Facts, nowMs: number): void {
    if (facts.is_standby) this.#primarySinceMs = nowMs;
    for (const { name, reply_time: replyTime } of facts.standbys) {
      if (this.#replies.get(name)?.replyTime !== replyTime) this.#replies.set(name, { replyTime, atMs: nowMs });
    }
  }

  /** The latest time since which `count` of these servers have replied; no earlier than the promotion. */
  lastEnoughAtMs(servers: readonly string[], count: number): number {
    const times = servers.map((server) => this.#replies.get(server)?.atMs ?? 0).toSorted((a, b) => b - a);
    return count === 0 ? Number.POSITIVE_INFINITY : Math.max(this.#primarySinceMs, times[count - 1] ?? 0);
  }
}

/** The standbys whose acknowledgements count. */
export function syncCandidates({ site, group }: Pick<AgentContext, 'site' | 'group'>): readonly string[] {
  const { servers, leaving } = group();
  const barred = neverSynchronous(site.settings);
  const standbys = servers.filter((server) => server !== site.server && server !== leaving).toSorted();
  const wanted = standbys.filter((server) => !barred.includes(server));
  // After the removal of a host, durability counts for more than the preference.
  return wanted.length < site.settings.acknowledgements ? standbys : wanted;
}

/** The value of `synchronous_standby_names` that the configuration implies. */
export function syncNamesOf(context: Pick<AgentContext, 'site' | 'group'>, facts: Facts): string {
  const { acknowledgements } = context.site.settings;
  const [others, inherited] = [syncCandidates(context), inheritedNames(context, facts)];
  if (acknowledgements === 0) return '';
  if (others.length === 0) return inherited.length === 0 ? '' : facts.sync_names;
  return `ANY ${acknowledgements} (${[...inherited, ...others].map(identifier).join(', ')})`;
}

/**
 * The operator's names in the present value. Standbys keep those until they have joined, so they count until enough
 * members can take their place, and no longer: a failover finds a commit only on members. For the same reason, only as
 * many remain as the members are short of, so that every commit waits for all members.
 */
export function inheritedNames(context: Pick<AgentContext, 'site' | 'group'>, facts: Facts): readonly string[] {
  const members = facts.is_standby ? syncCandidates(context) : streamingMembers(context, facts);
  const lacking = context.site.settings.acknowledgements - members.length;
  if (lacking <= 0) return [];
  const counted = facts.standbys.filter(({ name, sync_state }) => sync_state !== 'async' && !isMemberName(name));
  // A member that does not stream under its own name yet may be one of those.
  const haveMoved = members.length > 0 && members.length === syncCandidates(context).length;
  if (haveMoved && counted.length >= lacking)
    return counted
      .map(({ name }) => name)
      .toSorted()
      .slice(0, lacking);
  return parseSyncNames(facts.sync_names).names.filter((name) => name !== NO_STANDBY && !isMemberName(name));
}

function streamingMembers(context: Pick<AgentContext, 'site' | 'group'>, { standbys }: Facts): readonly string[] {
  return syncCandidates(context).filter((server) =>
    standbys.some(({ name, state }) => name === server && state === 'streaming'),
  );
}

/** Persists and returns whether synchronous replication has been active since it was configured. */
export function noteWaiting(context: Pick<AgentContext, 'site' | 'group'>, facts: Facts): boolean {
  const marker = join(context.site.workDir, 'synchronous');
  const [isWanted, isNoted] = [syncNamesOf(context, facts) !== '', existsSync(marker)];
  if (!isWanted && isNoted) rmSync(marker);
  if (isWanted && !isNoted && facts.sync_names.startsWith('ANY ')) writeFileSync(marker, '');
  return isWanted && isNoted;
}

/**
 * The value to apply now. A primary starts waiting for standbys only once it has them, so the initial clones do not
 * block writes.
 * `isLongAlone`: standbys have been missing for longer than a lease, so the primary is not merely partitioned.
 * `hasWaited`: the setting was active before, so an empty value means that it was reset externally.
 */
export function syncNamesNow(
  context: Pick<AgentContext, 'site' | 'group'>,
  facts: Facts,
  { isLongAlone, hasWaited }: { isLongAlone: boolean; hasWaited: boolean },
): string {
  const { acknowledgements, when_alone: whenAlone } = context.site.settings;
  // On a primary, only unfencing clears this value.
  if (facts.sync_names === NO_STANDBY) return facts.is_standby ? syncNamesOf(context, facts) : NO_STANDBY;
  // A monitor with an old group state may lower a number that a failover relies on, or name a removed standby.
  if (!facts.is_standby && awaitedStandbys(facts.sync_names) > 0 && context.group().policy?.mayBeStale === true)
    return facts.sync_names;
  if (acknowledgements === 0) return isManagedSyncNames(facts.sync_names) ? '' : facts.sync_names;
  if (facts.is_standby || (hasWaited && whenAlone === 'wait')) return syncNamesOf(context, facts);
  const streaming = streamingMembers(context, facts);
  if (facts.sync_names === '' && (isLongAlone || streaming.length < acknowledgements)) return '';
  return isLongAlone && whenAlone === 'continue' ? '' : syncNamesOf(context, facts);
}
