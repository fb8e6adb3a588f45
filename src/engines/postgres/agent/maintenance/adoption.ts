// Decides whether an existing data directory may join the group.

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '../../../../platform/errors.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import type { Problem } from '../../agent-link/protocol.js';
import { contentOf, standbySignal, systemIdOf } from '../../host/data-directory.js';
import { systemIdsOf } from '../../host/connect.js';
import { SLOT_PREFIX, type Site } from '../../host/site.js';
import { adoptionFile, unusableMarker } from '../rejoin/copy-data.js';
import { asFoundMarker, formerSlotFile, invitedIdFile, originalSettingsFile, replaceFile } from '../server/files.js';
import { readSetting } from '../server/run-program.js';
import type { AgentContext } from './context.js';
import type { ServerId } from '../../../../../sentinel/index.js';

/**
 * Adopts the database if another server has the same system identifier, or if it is the group's first. The others admit
 * a joining host only once it is a member, so the identifier in its invitation counts too. Returns null on success.
 */
export async function adopt(context: AgentContext): Promise<Problem | null> {
  const { site, log, group, postmaster } = context;
  if (contentOf(site) !== 'database') return notEmpty(site);
  const systemId = systemIdOf(site);
  const others = await systemIdsOf(site, group().servers);
  const [other] = others.keys();
  const isKnown = [...others.values()].includes(systemId);
  if (!isKnown && other !== undefined) return otherCluster(site, other);
  const isInvited = readOrEmpty(invitedIdFile(site)) === systemId;
  const detail = isKnown || isInvited ? null : await whyNotFirst(context);
  if (detail !== null) return { fault: 'not-ready', detail };
  rmSync(unusableMarker(site), { force: true });
  if (postmaster.running() === null || existsSync(standbySignal(site))) rmSync(asFoundMarker(site), { force: true });
  else await replaceFile(asFoundMarker(site), '');
  await replaceFile(originalSettingsFile(site), readOrEmpty(join(site.dataDir, 'postgresql.auto.conf')));
  await noteFormerSlot(site);
  await replaceFile(adoptionFile(site), systemId);
  rmSync(invitedIdFile(site), { force: true });
  log.info({ server: site.server, systemId }, 'database adopted');
  return null;
}

/** A primary may have the setting from its time as a standby, and the slot may have another user since. */
async function noteFormerSlot(site: Site): Promise<void> {
  const slot = existsSync(standbySignal(site)) ? await readSetting(site, 'primary_slot_name').catch(() => '') : '';
  if (slot === '' || slot.startsWith(SLOT_PREFIX)) rmSync(formerSlotFile(site), { force: true });
  else await replaceFile(formerSlotFile(site), slot);
}

async function whyNotFirst({ site, postmaster, sessions, group }: AgentContext): Promise<string | null> {
  const orClone = `stop it and empty ${site.dataDir} to have it cloned`;
  if (postmaster.running() === null)
    return `it is not running. If it has the group's data, start it. Otherwise empty ${site.dataDir} to have it cloned`;
  const facts = await sessions.facts().catch(errorMessage);
  if (typeof facts === 'string') return loginAdvice(site, facts);
  if (facts.is_standby)
    return `it is a standby of a server that Quorate has not prepared. Start Quorate on its primary's host, or ${orClone}`;
  const { servers, master } = group();
  if ((master ?? servers[0]) === site.server || (master === null && facts.standbys.length > 0)) return null;
  const remedy = master === null ? 'list this server first in servers' : `run ts adopt ${site.server}`;
  return `it has an independent database. If that is the group's data, ${remedy}. Otherwise ${orClone}`;
}

export function loginAdvice({ owner }: Site, reason: string): string {
  return `its agent cannot log in (${reason}). It needs a superuser ${owner}, and this first line in pg_hba.conf: local all ${owner} peer`;
}

export function otherCluster({ server }: Site, other: ServerId): Problem {
  const detail = `it belongs to a different cluster than ${other} (system identifier mismatch). To make this the data of the group: ts adopt ${server}. To have it cloned: ts reinit ${server}`;
  return { fault: 'other-cluster', detail };
}

function notEmpty({ dataDir }: Site): Problem {
  return {
    fault: 'not-ready',
    detail: `${dataDir} is not empty, but contains no database. Empty it to have the server cloned`,
  };
}
