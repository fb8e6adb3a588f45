// Describes the local PostgreSQL installation: its paths, owner, credentials and settings.

import { join, resolve } from 'node:path';
import { createHash } from 'node:crypto';
import type { ServerId } from '../../../../sentinel/index.js';
import type { Timers } from '../../../platform/timers.js';
import type { PostgresGroup, PostgresSettings } from './keys.js';
import { loginOf, type Login } from '../sql/session.js';
import { isHostName, splitAddress } from '../../../platform/endpoint/host-port.js';
import type { Resolving } from '../../../platform/endpoint/resolver.js';

export interface Site {
  readonly server: ServerId;
  /** The agent overwrites the shared ones with those of its monitor. */
  readonly settings: PostgresSettings;
  readonly dataDir: string;
  /** Holds credentials, markers and partial clones. It is outside the data directory, so that copies exclude it. */
  readonly workDir: string;
  /** The operating system user that owns the data. The database superuser has the same name. */
  readonly owner: string;
  readonly login: Login;
  /** The agent overwrites both lists with those of its monitor. */
  readonly virtualAddresses: readonly string[];
  readonly readerAddresses: readonly string[];
  readonly timers: Timers;
  /** In a root process, runs a function as the owner. */
  readonly asOwner?: (run: () => void) => void;
}

export function siteOf(
  group: PostgresGroup,
  settings: PostgresSettings,
  { resolver, ...given }: Pick<Site, 'server' | 'owner' | 'timers'> & Resolving,
): Site {
  return {
    ...given,
    settings: { ...settings },
    dataDir: settings.data_dir,
    workDir: workDirOf(settings),
    login: loginOf(group, resolver),
    ...addressesOf(group),
  };
}

export function addressesOf(group: PostgresGroup): Pick<Site, 'virtualAddresses' | 'readerAddresses'> {
  return {
    virtualAddresses: group.virtualAddresses?.map(({ address }) => address) ?? [],
    readerAddresses: group.readerAddresses?.map(({ address }) => address) ?? [],
  };
}

export function workDirOf({ data_dir }: Pick<PostgresSettings, 'data_dir'>): string {
  return `${data_dir}.quorate`;
}

/** Names the first WAL file of a former master that may be missing from the archive. The operator removes it. */
export function archiveGapFile({ workDir }: Site): string {
  return join(workDir, 'archive-gap');
}

export function programOf({ settings }: Site, name: string): string {
  return resolve(settings.bin_dir, name);
}

/** The replication slot that retains WAL for a server. */
export function slotOf(server: ServerId): string {
  const slot = `${SLOT_PREFIX}${server.replace(/[^a-z0-9]/g, '_')}`;
  if (!isHostName(splitAddress(server).host)) return slot;
  // A slot's name has at most 63 characters, and must also tell db-1 from db.1.
  return `${slot.slice(0, 54)}_${createHash('sha256').update(server).digest('hex').slice(0, 8)}`;
}

/** All slots with this prefix belong to Quorate. */
export const SLOT_PREFIX = 'quorate_';
