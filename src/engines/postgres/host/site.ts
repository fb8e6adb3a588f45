import { join } from 'node:path';
import type { ServerId } from '../../../../sentinel/index.js';
import type { Timers } from '../../../platform/timers.js';
import type { PostgresGroup, PostgresSettings } from './keys.js';
import { loginOf, type Login } from '../sql/session.js';

/** The server of this host: where its files are, and what its configuration asks for. */
export interface Site {
  readonly server: ServerId;
  readonly settings: PostgresSettings;
  readonly dataDir: string;
  /** Beside the data directory, so that no copy takes it along: passwords, markers, and a clone that is not whole yet. */
  readonly workDir: string;
  /** The user who owns the data. The superuser of PostgreSQL has the same name. */
  readonly owner: string;
  readonly login: Login;
  readonly virtualAddresses: readonly string[];
  readonly timers: Timers;
  /** For a process of root: runs a function as the owner. */
  readonly asOwner?: (run: () => void) => void;
}

/** The site of a group that has the key `postgres`. */
export function siteOf(
  group: PostgresGroup,
  settings: PostgresSettings,
  given: Pick<Site, 'server' | 'owner' | 'timers'>,
): Site {
  return {
    ...given,
    settings,
    dataDir: settings.data_dir,
    workDir: workDirOf(settings),
    login: loginOf(group),
    virtualAddresses: group.virtualAddresses?.map(({ address }) => address) ?? [],
  };
}

/** See `Site.workDir`. */
export function workDirOf({ data_dir }: PostgresSettings): string {
  return `${data_dir}.quorate`;
}

/** The path of a program of PostgreSQL. */
export function programOf({ settings }: Site, name: string): string {
  return join(settings.bin_dir, name);
}

/** The name of the slot that keeps WAL for a server. */
export function slotOf(server: ServerId): string {
  return `${SLOT_PREFIX}${server.replace(/[^a-z0-9]/g, '_')}`;
}

/** All slots with this prefix belong to Quorate. */
export const SLOT_PREFIX = 'quorate_';

/** Such a slot may keep so many times `max_wal_size`. */
export const SLOT_WAL_FACTOR = 4;
