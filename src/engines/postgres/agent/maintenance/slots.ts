// Maintains the replication slots that retain WAL for the servers of the group.

import type { Concern, ServerId } from '../../../../../sentinel/index.js';
import { pause, within } from '../../../../platform/timers.js';
import { SLOT_PREFIX, slotOf } from '../../host/site.js';
import { pressureOf, walRoomOf, type Pressure } from '../../host/wal-room.js';
import type { Facts, Slot } from '../../sql/facts.js';
import { literal } from '../../sql/session.js';
import { lsnOf, offsetOf, segmentOffset } from '../../sql/timeline.js';
import { readProgress } from '../server/archive-status.js';
import { checkpoint } from '../server/promotion.js';
import type { AgentContext } from './context.js';

/** A longer checkpoint goes on by itself, so that the other maintenance is not held up. */
const CHECKPOINT_WAIT_MS = 3000;

/**
 * Every server has a slot for every other, so a new master retains the WAL that the slowest standby needs. Returns a
 * warning for each slot that is about to be given up.
 */
export async function reconcileSlots(context: AgentContext, facts: Facts): Promise<readonly Concern[]> {
  const { site, log, sessions, group } = context;
  const others = group().servers.filter((server) => server !== site.server);
  const wanted = others.map(slotOf);
  const managed = facts.slots.filter(({ name }) => name.startsWith(SLOT_PREFIX));
  const pressures = await pressuresOf(context, facts, managed);
  const oversized = managed.filter((slot) => pressures.get(slot.name) === 'excessive');
  const useless = managed.filter(
    (slot) => !slot.active && (slot.status === 'lost' || !wanted.includes(slot.name) || oversized.includes(slot)),
  );
  for (const slot of oversized) {
    log.warn({ slot: slot.name }, 'giving up a slot that retains too much WAL');
    if (slot.active && (await dropActiveSlot(context, slot))) useless.push(slot);
  }
  for (const { name } of useless) await dropIdleSlots(context, `slot_name = '${name}'`);
  // Only a checkpoint removes the WAL. A new slot begins at the last one, so it is made afterwards.
  if (oversized.length > 0)
    await within({
      timers: site.timers,
      timeoutMs: CHECKPOINT_WAIT_MS,
      work: checkpoint(site).catch(() => undefined),
      onTimeout: () => undefined,
    });
  for (const name of wanted.filter((each) => !managed.some((slot) => slot.name === each && !useless.includes(slot)))) {
    await sessions.slow().query(`select pg_create_physical_replication_slot('${name}', true)`);
  }
  return others.flatMap((server) => (pressures.has(slotOf(server)) ? warningOf(site.server, server, facts) : []));
}

/** By slot name. `max_slot_wal_keep_size` knows nothing of the free space, and would also limit foreign slots. */
async function pressuresOf(
  { site, sessions }: AgentContext,
  facts: Facts,
  slots: readonly Slot[],
): Promise<ReadonlyMap<string, Pressure>> {
  const end = offsetOf((facts.is_standby ? facts.replayed : facts.wal_end?.lsn) ?? '0/0');
  const retainedBy = ({ restart }: Slot): number => (restart === null ? 0 : end - offsetOf(restart));
  const lagging = slots.filter((slot) => retainedBy(slot) > facts.segment_bytes);
  if (lagging.length === 0) return new Map();
  const room = await walRoomOf(site, sessions.slow());
  return new Map(
    lagging.flatMap((slot) => {
      const pressure = pressureOf(retainedBy(slot), room);
      return pressure === null ? [] : [[slot.name, pressure] as const];
    }),
  );
}

/** A standby whose disk or process hangs stays connected, and one that lags reconnects at once. */
async function dropActiveSlot(context: AgentContext, { name }: Slot): Promise<boolean> {
  const { site, sessions } = context;
  const terminate = `select pg_terminate_backend(active_pid) from pg_replication_slots where slot_name = '${name}'`;
  for (let tries = 0; tries < 20; tries += 1) {
    await sessions.slow().query(terminate);
    await pause(site.timers, 5);
    if (await dropIdleSlots(context, `slot_name = '${name}'`)) return true;
  }
  return false;
}

function warningOf(server: ServerId, member: ServerId, { is_standby, archive_mode }: Facts): Concern {
  const archiving = is_standby && archive_mode === 'on' ? ", or for the master's archiving if that fails" : '';
  const text = `The slot ${slotOf(member)} on ${server} retains much WAL for ${member}, which is absent or far behind${archiving}. The slot will be given up before the disk is full, and ${member} will then be cloned when it returns. To avoid that, bring it back now.`;
  return { word: null, text };
}

/** Advances a standby's slots to match the master's, but not past WAL that the master has yet to archive. */
export async function advanceSlots(context: AgentContext, facts: Facts, master: Facts): Promise<void> {
  // A slot left from a time as master may still hold back vacuum. It is recreated on the next run.
  await dropIdleSlots(context, `starts_with(slot_name, '${SLOT_PREFIX}') and xmin is not null`);
  const { segment } = readProgress(context.site);
  const unarchived = segment === '' ? Number.POSITIVE_INFINITY : segmentOffset(segment, facts.segment_bytes);
  for (const slot of facts.slots.filter(({ name }) => name.startsWith(SLOT_PREFIX))) {
    const wanted = master.slots.find(({ name }) => name === slot.name)?.restart ?? facts.replayed;
    if (wanted !== null) await advanceSlot(context, slot, lsnOf(Math.min(offsetOf(wanted), unarchived)));
  }
}

/** Does nothing to a slot that is in use, or ahead. A standby stops at its replay position. */
export async function advanceSlot(
  { sessions }: AgentContext,
  { name, restart }: Slot,
  lsn: string | null,
): Promise<void> {
  if (lsn === null || restart === null || offsetOf(lsn) <= offsetOf(restart)) return;
  const to = `least(${literal(lsn)}::pg_lsn, case when pg_is_in_recovery() then pg_last_wal_replay_lsn() end)`;
  await sessions.slow().query(`select pg_replication_slot_advance(slot_name, ${to}) from pg_replication_slots
    where slot_name = ${literal(name)} and not active and restart_lsn < ${to}`);
}

/** `condition` is SQL over `pg_replication_slots`. Returns whether any slot was dropped. */
export async function dropIdleSlots({ sessions }: AgentContext, condition: string): Promise<boolean> {
  const query = `select pg_drop_replication_slot(slot_name) from pg_replication_slots where not active and ${condition}`;
  return (await sessions.slow().query(query)).length > 0;
}
