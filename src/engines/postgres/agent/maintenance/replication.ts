// Maintains replication: the connection of a standby to its primary, and the replication slots.

import type { ServerId } from '../../../../../sentinel/index.js';
import { readOrEmpty } from '../../host/data-directory.js';
import { queryServer } from '../../host/connect.js';
import { followedBy, historyOf, isDetached, isPaused, isReplaying, isStreaming, type Facts } from '../../sql/facts.js';
import { firstValue, listOf } from '../../sql/session.js';
import { segmentName, offsetOf } from '../../sql/timeline.js';
import { compareWith, type Comparison } from '../rejoin/compare.js';
import { historyFile, hostaddrOf, linkTo, timelinesIn } from '../server/files.js';
import { MASTERS_LIMITS } from '../server/launch.js';
import { terminateReaders } from '../server/promotion.js';
import { readControl } from '../server/run-program.js';
import type { AgentContext } from './context.js';
import { RETAINED_BYTES, MAX_WAL_BYTES } from '../../host/hazards.js';
import { SLOT_PREFIX, SLOT_WAL_FACTOR, slotOf } from '../../host/site.js';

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
  const address = hostaddrOf(site, master);
  if (address !== undefined && usesOtherAddress(facts, address)) {
    log.info({ master, address }, 'following the master to its new address');
    return change(() => sessions.set(linkTo(site, master)));
  }
  if (!isStreaming(facts) && isReplaying(facts)) await terminateReaders(sessions);
  await advanceSlots(context, facts, masterFacts);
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

/** A standby that a failover has detached must stay so. */
function usesOtherAddress(facts: Facts, address: string): boolean {
  return !isDetached(facts) && !facts.conninfo.includes(` hostaddr=${address} `);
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

function hasWalFor({ site }: AgentContext, master: ServerId, { local }: Comparison): Promise<boolean> {
  return queryServer(site, master, async (session) => {
    const segmentBytes = Number(
      firstValue(await session.query("select setting from pg_settings where name = 'wal_segment_size'")),
    );
    const needed = segmentName(0, local.offset, segmentBytes).slice(8);
    return (
      firstValue(
        await session.query(
          `select min(substr(name, 9) collate "C") <= '${needed}' from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'`,
        ),
      ) !== 'f'
    );
  });
}

/** Every server has a slot for every other, so a new master retains the WAL that the slowest standby needs. */
export async function reconcileSlots(context: AgentContext, facts: Facts): Promise<void> {
  const { site, sessions, group } = context;
  const wanted = group()
    .servers.filter((server) => server !== site.server)
    .map(slotOf);
  const managed = facts.slots.filter(({ name }) => name.startsWith(SLOT_PREFIX));
  const oversized = await oversizedSlots(context, facts);
  const useless = managed.filter(
    ({ name, active, status }) => !active && (status === 'lost' || !wanted.includes(name) || oversized.includes(name)),
  );
  for (const { name } of useless) await sessions.slow().query(`select pg_drop_replication_slot('${name}')`);
  for (const name of wanted.filter((each) => !managed.some((slot) => slot.name === each && !useless.includes(slot)))) {
    await sessions.slow().query(`select pg_create_physical_replication_slot('${name}', true)`);
  }
}

/** `max_slot_wal_keep_size` would also limit foreign slots, so where they exist the agent enforces the limit itself. */
async function oversizedSlots({ log, sessions }: AgentContext, facts: Facts): Promise<readonly string[]> {
  if (facts.slots.every(({ name }) => name.startsWith(SLOT_PREFIX))) return [];
  const slots = await listOf(
    sessions.slow(),
    `select slot_name from pg_replication_slots where starts_with(slot_name, '${SLOT_PREFIX}') and not active
       and current_setting('max_slot_wal_keep_size') = '-1' and ${RETAINED_BYTES} > ${SLOT_WAL_FACTOR} * ${MAX_WAL_BYTES}`,
  );
  if (slots.length > 0) log.warn({ slots }, 'recreating inactive slots that retain too much WAL');
  return slots;
}

/** Advances a standby's slots to match the master's. */
async function advanceSlots({ sessions }: AgentContext, facts: Facts, master: Facts): Promise<void> {
  const idle = `from pg_replication_slots where starts_with(slot_name, '${SLOT_PREFIX}') and not active`;
  // A slot left from a time as master may still hold back vacuum. It is recreated on the next run.
  await sessions.slow().query(`select pg_drop_replication_slot(slot_name) ${idle} and xmin is not null`);
  for (const { name, restart } of facts.slots.filter((slot) => slot.name.startsWith(SLOT_PREFIX))) {
    const wanted = master.slots.find((slot) => slot.name === name)?.restart ?? facts.replayed;
    if (wanted === null || restart === null || facts.replayed === null) continue;
    const to = offsetOf(wanted) < offsetOf(facts.replayed) ? wanted : facts.replayed;
    if (offsetOf(to) <= offsetOf(restart) || !/^[\dA-F/]+$/.test(to)) continue;
    await sessions
      .slow()
      .query(`select pg_replication_slot_advance(slot_name, '${to}') ${idle} and slot_name = '${name}'`);
  }
}
