// Makes the replication slots of other programs follow the master. The agent copies physical slots itself, and has
// PostgreSQL 17 and later synchronize the logical ones that were created for failover. See ADR 0101.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ServerId } from '../../../../../sentinel/index.js';
import { splitAddress } from '../../../../platform/endpoint/host-port.js';
import { addressesOf } from '../../../../platform/endpoint/resolver.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { queryServer } from '../../host/connect.js';
import { SLOT_PREFIX, slotOf, type Site } from '../../host/site.js';
import { readerOf, type Facts, type Slot } from '../../sql/facts.js';
import { firstValue, literal } from '../../sql/session.js';
import { replaceFile } from '../server/files.js';
import type { AgentContext } from './context.js';
import { advanceSlot, dropIdleSlots } from './slots.js';

/**
 * Lists of this server's physical slots, in the work directory. `followed`: those that a master had. Any other was
 * created on the standby, and is left alone. `unused`: those copies that no consumer has used since.
 */
type SlotList = 'followed' | 'unused';

/** The first `server_version_num` that can. */
const SYNCHRONIZES_SLOTS = 170_000;

/** For a standby. `master` must be a primary. */
export async function followMastersSlots(context: AgentContext, facts: Facts, master: Facts): Promise<void> {
  const { site, log, sessions } = context;
  const wanted = physicalSlots(master).filter((slot) => !servesMember(context, slot));
  // Another supervisor may have made copies before.
  const followed = physicalSlots(facts).filter(
    (slot) => readList(site, 'followed').includes(slot.name) || (!slot.active && twinOf(slot, wanted)?.active === true),
  );
  // A former master's own logical slot prevents the synchronization of all slots.
  for (const slot of facts.slots.filter(({ is_failover, is_synced }) => is_failover && !is_synced))
    if (twinOf(slot, master.slots) !== undefined) await dropOnStandby(context, slot.name);
  await configureSynchronization(context, master, context.group().servers);
  const obsolete = followed.filter((slot) => !slot.active && isObsolete(slot, twinOf(slot, wanted)));
  const kept = facts.slots.filter((slot) => !obsolete.includes(slot));
  const missing = wanted.filter((slot) => twinOf(slot, kept) === undefined);
  await saveList(site, 'followed', [...followed, ...missing]);
  await saveList(site, 'unused', [...followed.filter(({ active }) => !active), ...missing]);
  for (const { name } of obsolete) await dropOnStandby(context, name);
  for (const slot of followed) await advanceSlot(context, slot, twinOf(slot, wanted)?.restart ?? null);
  for (const { name, restart } of missing) {
    await sessions.slow().query(`select pg_create_physical_replication_slot(${literal(name)}, ${restart !== null})`);
    log.info({ slot: name }, 'replication slot copied from the master');
  }
}

/** An adopted standby uses the operator's slot only until its agent moves it to Quorate's. */
function servesMember({ site, group }: AgentContext, { standby }: Slot): boolean {
  const addresses = group().servers.flatMap((server) => addressesOf(splitAddress(server).host, site.login.resolver));
  return standby !== null && addresses.includes(standby);
}

/** A slot that has no position cannot be advanced, and only dropping it releases an `xmin`. */
function isObsolete(slot: Slot, twin: Slot | undefined): boolean {
  return twin === undefined || (slot.restart === null) !== (twin.restart === null) || (slot.has_xmin && twin.active);
}

/** For a primary. */
export async function noteMastersSlots(site: Site, facts: Facts): Promise<void> {
  await saveList(site, 'followed', physicalSlots(facts));
  await saveList(site, 'unused', unusedCopies(site, facts));
}

/** For a primary. A consumer may have stayed with the former master, and its copy here must not fill the disk. */
export async function advanceUnusedCopies(context: AgentContext, facts: Facts): Promise<void> {
  const { site, group } = context;
  const unused = unusedCopies(site, facts);
  for (const server of unused.length === 0 ? [] : group().servers.filter((each) => isStreamingTo(facts, each))) {
    const { slots } = await queryServer(site, server, (session) => readerOf(session).facts());
    const inUse = slots.filter(({ active }) => active);
    for (const slot of unused) await advanceSlot(context, slot, twinOf(slot, inUse)?.restart ?? null);
  }
}

/** For a release: nothing would advance the copies on a standby any more. */
export async function dropCopies(context: AgentContext): Promise<void> {
  for (const name of readList(context.site, 'followed')) await dropOnStandby(context, name);
  for (const list of ['followed', 'unused'] as const) rmSync(fileOf(context.site, list), { force: true });
}

/** Whether this value of `synchronized_standby_slots` is empty or the agent's, rather than the operator's. */
export function isManagedSlotNames(names: string): boolean {
  return names === '' || names.split(',').every((name) => name.startsWith(SLOT_PREFIX));
}

/**
 * Consumers of logical slots wait for the `awaited` servers. One that got ahead of the successor would skip the first
 * changes after a failover. A standby has the setting too, so that it applies from the promotion on.
 */
export async function configureSynchronization(
  { site, sessions }: AgentContext,
  master: Facts,
  awaited: readonly ServerId[],
): Promise<void> {
  if (master.version < SYNCHRONIZES_SLOTS) return;
  const isNeeded = master.slots.some((slot) => slot.is_failover);
  const slots = awaited.filter((server) => isNeeded && server !== site.server).map(slotOf);
  const isManaged = isManagedSlotNames(
    firstValue(await sessions.slow().query('show synchronized_standby_slots')) ?? '',
  );
  await sessions.set({
    ...(isNeeded && { sync_replication_slots: 'on' }),
    ...(isNeeded && site.settings.parameters?.['hot_standby_feedback'] === undefined && { hot_standby_feedback: 'on' }),
    ...(isManaged && { synchronized_standby_slots: slots.toSorted().join() }),
  });
}

/** The server may have been promoted since its facts were read. */
async function dropOnStandby(context: AgentContext, slot: string): Promise<void> {
  if (await dropIdleSlots(context, `slot_name = ${literal(slot)} and pg_is_in_recovery()`))
    context.log.info({ slot }, 'copy of a replication slot dropped');
}

function isStreamingTo({ standbys }: Facts, server: string): boolean {
  return standbys.some(({ name, state }) => name === server && state === 'streaming');
}

function unusedCopies(site: Site, facts: Facts): readonly Slot[] {
  return physicalSlots(facts).filter(({ name, active }) => !active && readList(site, 'unused').includes(name));
}

function physicalSlots({ slots }: Facts): readonly Slot[] {
  return slots.filter(({ name, type }) => type === 'physical' && !name.startsWith(SLOT_PREFIX));
}

function twinOf(slot: Slot, others: readonly Slot[]): Slot | undefined {
  return others.find(({ name }) => name === slot.name);
}

function readList(site: Site, list: SlotList): readonly string[] {
  return readOrEmpty(fileOf(site, list)).match(/\w+/g) ?? [];
}

async function saveList(site: Site, list: SlotList, slots: readonly Slot[]): Promise<void> {
  const text = [...new Set(slots.map(({ name }) => name))].toSorted().join('\n');
  if (text !== readOrEmpty(fileOf(site, list))) await replaceFile(fileOf(site, list), text);
}

function fileOf({ workDir }: Site, list: SlotList): string {
  return join(workDir, `${list}-slots`);
}
