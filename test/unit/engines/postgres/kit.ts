import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverId, type ServerId } from '../../../../sentinel/index.js';
import type { Site } from '../../../../src/engines/postgres/host/site.js';
import { POSTGRES_KEYS, type PostgresSettings } from '../../../../src/engines/postgres/host/keys.js';
import type { Facts } from '../../../../src/engines/postgres/sql/facts.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

/** The server on host 10.0.0.n. */
export const P = (n: number): ServerId => serverId(`10.0.0.${n}:5432`);

/** The keys under `postgres`, with their defaults. Throws on an invalid value. */
export function settingsOf(keys: Readonly<Record<string, unknown>> = {}): PostgresSettings {
  return POSTGRES_KEYS.postgres.parse({ data_dir: '/pg/data', bin_dir: '/pg/bin', ...keys }) as PostgresSettings;
}

/** The site of server 1. Its directories do not exist. */
export function sampleSite(change: Partial<Site> = {}): Site {
  const login = { user: 'quorate', password: 'secret', tls: null };
  const paths = { dataDir: '/pg/data', workDir: '/pg/data.quorate', virtualAddresses: [], readerAddresses: [] };
  const timers = createManualTimers();
  return { server: P(1), settings: settingsOf(), owner: 'postgres', login, timers, ...paths, ...change };
}

/** Returns a factory for sites with empty directories, which are removed after each test. */
export function useSites(): (change?: Partial<Site>) => Site {
  const tops: string[] = [];
  afterEach(() => tops.splice(0).forEach((top) => rmSync(top, { recursive: true })));
  return (change) => {
    const top = mkdtempSync(join(tmpdir(), 'quorate-site-'));
    const [dataDir, workDir] = [join(top, 'data'), join(top, 'data.quorate')];
    tops.push(top);
    for (const directory of [dataDir, workDir]) mkdirSync(directory);
    return sampleSite({ dataDir, workDir, ...change });
  };
}

/** An unfenced primary without standbys. */
export function factsOf(change: Partial<Facts> = {}): Facts {
  const ofStandby = {
    conninfo: '',
    received: null,
    replayed: null,
    replay_age: null,
    startup_wait: null,
    recovery_target: null,
    has_apply_delay: false,
    sender: null,
  };
  const primary = { is_standby: false, sync_names: '', agent: 'quorate-postgres unfenced', standbys: [], slots: [] };
  return {
    version: 150_018,
    started: '17.5',
    wal_end: null,
    is_awaiting_wal: false,
    hung_receiver: null,
    archive_mode: 'off',
    segment_bytes: 2 ** 24,
    ...ofStandby,
    ...primary,
    ...change,
  };
}

/** A row of `pg_stat_replication`. */
export function standbyOf(name: string, change: Partial<Facts['standbys'][number]> = {}): Facts['standbys'][number] {
  return { name, state: 'streaming', sync_state: 'async', reply_time: null, ...change };
}
