// Maintains the connection of a standby to its primary.

import type { ServerId } from '../../../../../sentinel/index.js';
import { isHostName, splitAddress } from '../../../../platform/endpoint/host-port.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { queryServer } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import {
  followedBy,
  historyOf,
  isDetached,
  isPaused,
  isReplaying,
  isStreaming,
  oldestWalOf,
  type Facts,
} from '../../sql/facts.js';
import { firstValue } from '../../sql/session.js';
import { segmentName } from '../../sql/timeline.js';
import { compareWith, type Comparison } from '../rejoin/compare.js';
import { conninfoTo, historyFile, hostaddrOf, linkTo, timelinesIn } from '../server/files.js';
import { MASTERS_LIMITS } from '../server/launch.js';
import { terminateReaders } from '../server/promotion.js';
import { readControl } from '../server/run-program.js';
import { dropFormerSlot, hasOperatorsLink, isReadyToRelink, usesOwnSlot } from './adopted-standby.js';
import type { AgentContext } from './context.js';
import { followMastersSlots } from './foreign-slots.js';
import { advanceSlots } from './slots.js';

/** A standby that is configured to follow the group's master. */
export interface Following {
  readonly master: ServerId;
  readonly facts: Facts;
  /** Whether replay has made no progress for several seconds. */
  readonly isStalled: boolean;
  /** Applies a change, unless the monitor has sent a command in the meantime. */
  readonly change: (work: () => Promise<void> | void) => Promise<void>;
}

/** Diagnoses and repairs a standby that makes no progress. */
export async function repairReplication(
  context: AgentContext,
  { master, facts, isStalled, change }: Following,
): Promise<void> {
  const { site, log, postmaster, sessions, rejoin } = context;
  const comparison = await compareWith(site, master);
  const { fork, masterFacts } = comparison;
  if (fork === null) return;
  if (fork.bytes > 0) {
    // Without an upstream it reports as a fenced master, so the monitor saves its diverged writes before a rewind.
    log.warn({ master, bytes: fork.bytes }, 'standby has diverged from the master');
    return change(() => sessions.set({ primary_conninfo: '' }));
  }
  if (isLinkOutdated(site, facts, master)) {
    log.info({ master, address: hostaddrOf(site, master) }, 'updating the connection to the master');
    return change(() => sessions.set(linkTo(site, master)));
  }
  if (isReadyToRelink(site, facts, masterFacts)) {
    log.info({ master }, 'moving the standby to its own slot');
    return change(() => sessions.set(linkTo(site, master)));
  }
  if (usesOwnSlot(site, masterFacts)) await dropFormerSlot(context);
  if (!isStreaming(facts) && isReplaying(facts)) await terminateReaders(sessions);
  await advanceSlots(context, facts, masterFacts);
  // A failure, such as too few free slots, must not keep a paused standby from being restarted.
  if (isStreaming(facts) && !isPaused(facts) && !masterFacts.is_standby)
    await followMastersSlots(context, facts, masterFacts);
  if (!isStalled || followedBy(masterFacts) !== null) return;
  const reason = (await hasLowerLimits(context, facts))
    ? 'the master has higher limits'
    : !isStreaming(facts) && (await knowsOtherTimeline(context, master, comparison))
      ? 'it has a timeline history that the master does not'
      : null;
  if (reason !== null) {
    log.warn({ master, reason }, 'restarting a stalled standby');
    return change(() => postmaster.restart());
  }
  if (isStreaming(facts) || masterFacts.is_standby || (await hasWalFor(context, master, comparison))) return;
  log.warn({ master }, 'master no longer has the required WAL: cloning');
  await change(() => rejoin.begin(master, 'cloning', null));
}

/**
 * Whether the master has a new address, or the group has other settings, such as TLS, than when the link was made. A
 * standby that a failover has detached must stay so, and one keeps the last address of a name that does not resolve.
 */
function isLinkOutdated(site: Site, facts: Facts, master: ServerId): boolean {
  if (isDetached(facts) || hasOperatorsLink(site, facts)) return false;
  const isUnresolved = isHostName(splitAddress(master).host) && hostaddrOf(site, master) === undefined;
  return !isUnresolved && facts.conninfo !== conninfoTo(site, master);
}

/** A standby pauses replay when the master raises one of these settings above the local value. */
async function hasLowerLimits({ site, sessions }: AgentContext, facts: Facts): Promise<boolean> {
  if (!isPaused(facts)) return false;
  const control = await readControl(site);
  const conditions = Object.entries(MASTERS_LIMITS).map(
    ([name, label]) => `current_setting('${name}')::int < ${Number(control(label))}`,
  );
  return firstValue(await sessions.slow().query(`select ${conditions.join(' or ')}`)) === 't';
}

/** Detects a history file from a former master's later timeline. PostgreSQL never refetches that number. */
async function knowsOtherTimeline({ site }: AgentContext, master: ServerId, { local }: Comparison): Promise<boolean> {
  const later = timelinesIn(site).withHistory.filter((timeline) => timeline > local.ancestry[0].number);
  return queryServer(site, master, async (session) => {
    for (const timeline of later) {
      if ((await historyOf(session, timeline).catch(() => null)) !== readOrEmpty(historyFile(site, timeline)))
        return true;
    }
    return false;
  });
}

async function hasWalFor(
  { site }: AgentContext,
  master: ServerId,
  { local, masterFacts }: Comparison,
): Promise<boolean> {
  const needed = segmentName(0, local.offset, masterFacts.segment_bytes).slice(8);
  return (await queryServer(site, master, oldestWalOf)) <= needed;
}
