import { KEPT_BYTES, MAX_WAL_BYTES } from '../../host/hazards.js';
import { SLOT_PREFIX, SLOT_WAL_FACTOR, slotOf } from '../../host/site.js';
import type { Facts } from '../../sql/facts.js';
import { listOf } from '../../sql/session.js';
import { offsetOf } from '../../sql/timeline.js';
import type { AgentContext } from '../context.js';

/** Every server has a slot for each other one. So a new master still has the WAL that the slowest standby needs. */
export async function keepSlots(context: AgentContext, facts: Facts): Promise<void> {
  const { site, sessions, group } = context;
  const wanted = group()
    .servers.filter((server) => server !== site.server)
    .map(slotOf);
  const own = facts.slots.filter(({ name }) => name.startsWith(SLOT_PREFIX));
  const overgrown = await overgrownSlots(context, facts);
  const useless = own.filter(
    ({ name, active, status }) => !active && (status === 'lost' || !wanted.includes(name) || overgrown.includes(name)),
  );
  for (const { name } of useless) await sessions.slow().query(`select pg_drop_replication_slot('${name}')`);
  for (const name of wanted.filter((each) => !own.some((slot) => slot.name === each && !useless.includes(slot)))) {
    await sessions.slow().query(`select pg_create_physical_replication_slot('${name}', true)`);
  }
}

/** `max_slot_wal_keep_size` would limit the slots of other programs, too. So beside those the agent keeps the limit itself. */
async function overgrownSlots({ log, sessions }: AgentContext, facts: Facts): Promise<readonly string[]> {
  if (facts.slots.every(({ name }) => name.startsWith(SLOT_PREFIX))) return [];
  const slots = await listOf(
    sessions.slow(),
    `select slot_name from pg_replication_slots where starts_with(slot_name, '${SLOT_PREFIX}') and not active
       and current_setting('max_slot_wal_keep_size') = '-1' and ${KEPT_BYTES} > ${SLOT_WAL_FACTOR} * ${MAX_WAL_BYTES}`,
  );
  if (slots.length > 0) log.warn({ slots }, 'the slot of an absent standby keeps too much WAL, so it is made anew');
  return slots;
}

/** Moves the slots of a standby to where those of its master are. */
export async function advanceSlots({ sessions }: AgentContext, facts: Facts, master: Facts): Promise<void> {
  const idle = `from pg_replication_slots where starts_with(slot_name, '${SLOT_PREFIX}') and not active`;
  // A slot from the time as a master may still hold back the cleaning of rows. It is made again.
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
