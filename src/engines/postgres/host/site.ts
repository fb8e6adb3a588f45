// Describes the local PostgreSQL installation: its paths, owner, credentials and settings.

import { join } from 'node:path';
import type { ServerId } from '../../../../sentinel/index.js';
import type { Timers } from '../../../platform/timers.js';
import type { PostgresGroup, PostgresSettings } from './keys.js';
import { loginOf, type Login } from '../sql/session.js';

export interface Site {
  readonly server: ServerId;
  /** The agent overwrites the `CommitSettings` with those of its monitor. */
  readonly settings: PostgresSettings;
  readonly dataDir: string;
  /** Holds credentials, markers and partial clones. It is outside the data directory, so that copies exclude it. */
  readonly workDir: string;
  /** The operating system user that owns the data. The database superuser has the same name. */
  readonly owner: string;
  readonly login: Login;
  readonly virtualAddresses: readonly string[];
  readonly timers: Timers;
  /** In a root process, runs a function as the owner. */
  readonly asOwner?: (run: () => void) => void;
}

export function siteOf(
  group: PostgresGroup,
  settings: PostgresSettings,
  given: Pick<Site, 'server' | 'owner' | 'timers'>,
): Site {
  return {
    ...given,
    settings: { ...settings },
    dataDir: settings.data_dir,
    workDir: workDirOf(settings),
    login: loginOf(group),
    virtualAddresses: group.virtualAddresses?.map(({ address }) => address) ?? [],
  };
}

export function workDirOf({ data_dir }: PostgresSettings): string {
  return `${data_dir}.quorate`;
}

export function programOf({ settings }: Site, name: string): string {
  return join(settings.bin_dir, name);
}

/** The replication slot that retains WAL for a server. */
export function slotOf(server: ServerId): string {
  return `${SLOT_PREFIX}${server.replace(/[^a-z0-9]/g, '_')}`;
}

/** All slots with this prefix belong to Quorate. */
export const SLOT_PREFIX = 'quorate_';

/** The WAL that such a slot may retain, as a multiple of `max_wal_size`. */
export const SLOT_WAL_FACTOR = 4;
