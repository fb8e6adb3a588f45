// Moves an adopted standby from the operator's name and slot to Quorate's, without a restart.

import { rmSync } from 'node:fs';
import type { ServerId } from '../../../../../sentinel/index.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { queryServer } from '../../host/connect.js';
import { slotOf, type Site } from '../../host/site.js';
import { isDetached, type Facts } from '../../sql/facts.js';
import { firstValue, literal } from '../../sql/session.js';
import { isManagedSyncNames } from '../../sql/sync-names.js';
import { formerSlotFile, replaceFile } from '../server/files.js';
import type { AgentContext } from './context.js';

/** Whether a standby still connects under the operator's name for it. */
export function hasOperatorsLink({ server }: Site, { conninfo }: Facts): boolean {
  return !conninfo.replaceAll("'", '').includes(` application_name=${server} `);
}

/** Whether the standby has such a link, and the master is ready for its new name and slot. */
export function isReadyToRelink(site: Site, facts: Facts, master: Facts): boolean {
  const { server } = site;
  if (!hasOperatorsLink(site, facts) || isDetached(facts) || !master.slots.some(({ name }) => name === slotOf(server)))
    return false;
  const isAwaited = master.standbys.some(({ sync_state }) => sync_state !== 'async');
  // The master's commits must not lose a standby that they wait for.
  return !isAwaited || master.sync_names.includes(`"${server}"`) || isManagedSyncNames(master.sync_names);
}

export function usesOwnSlot({ server }: Site, master: Facts): boolean {
  return master.slots.some(({ name, active }) => name === slotOf(server) && active);
}

/**
 * For a standby that uses its own slot, or has become the master.
 * Nothing would advance its former slot any more. That is on the master, or on the standby from which this one cascaded,
 * and its copies are dropped with it. Such a standby may join later, so the file lists the servers that lacked the slot.
 */
export async function dropFormerSlot({ site, log, group }: AgentContext): Promise<void> {
  const [slot = '', ...asked] = readOrEmpty(formerSlotFile(site)).split('\n');
  const { servers } = group();
  if (slot === '' || servers.every((server) => asked.includes(server))) return;
  const query = `select active, case when not active then pg_drop_replication_slot(slot_name) end
    from pg_replication_slots where slot_name = ${literal(slot)} and slot_type = 'physical'`;
  /** Whether the server had the slot; null if that is unknown, or the former WAL sender has not ended yet. */
  const dropOn = (server: ServerId) =>
    queryServer(site, server, (session) => session.query(query)).then(
      (rows) => (firstValue(rows) === 't' ? null : rows.length > 0),
      () => null,
    );
  const dropped = await Promise.all(servers.map(dropOn));
  if (dropped.includes(null)) return;
  if (!dropped.includes(true)) return replaceFile(formerSlotFile(site), [slot, ...servers].join('\n'));
  rmSync(formerSlotFile(site));
  log.info({ slot }, 'former replication slot dropped');
}
