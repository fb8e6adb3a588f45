// Maintains the replication slots that retain WAL for the servers of the group.

import { RETAINED_BYTES, MAX_WAL_BYTES } from '../../host/hazards.js';
import { SLOT_PREFIX, SLOT_WAL_FACTOR, slotOf } from '../../host/site.js';
import type { Facts, Slot } from '../../sql/facts.js';
import { listOf, literal } from '../../sql/session.js';
import { lsnOf, offsetOf, segmentOffset } from '../../sql/timeline.js';
import { readProgress } from '../server/archive-status.js';
import type { AgentContext } from './context.js';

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
