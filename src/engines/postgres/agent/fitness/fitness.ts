// Decides whether a standby could serve the application as its master does. Only an agent can see all of its host, so
// each publishes a profile in its data directory, where the group's role can read it.

import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod/mini';
import type { Concern, ServerId } from '../../../../../sentinel/index.js';
import { splitAddress } from '../../../../platform/endpoint/host-port.js';
import { addressesOf } from '../../../../platform/endpoint/resolver.js';
import { errorMessage } from '../../../../platform/errors.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { parseJson } from '../../../../platform/json.js';
import { openLocal, queryServer, using } from '../../host/connect.js';
import { USABLE_DATABASES } from '../../host/databases.js';
import type { Site } from '../../host/site.js';
import { followedBy, type Facts } from '../../sql/facts.js';
import { firstValue, listOf, type Session } from '../../sql/session.js';
import { isManagedSyncNames } from '../../sql/sync-names.js';
import type { AgentContext } from '../maintenance/context.js';
import { NO_STANDBY } from '../server/writes.js';
import { readMappings, readRoles, readRules } from './access-rules.js';
import { describeSettings } from './client-settings.js';
import { missingFor, needsOf, type DatabaseNeeds } from './data-needs.js';
import { LibraryTrials } from './library-trials.js';
import { profileSchema, shortfalls, type Profile } from './profile.js';

/** Backups, clones and rewinds skip this directory. */
const PUBLISHED = 'pg_stat_tmp/quorate-profile.json';

/** `troubled` applies while there is a concern, so that a fix shows soon. */
const INTERVAL_MS = { usual: 10_000, troubled: 2000 };
/** A catalog cannot change without WAL, but the host's locales can. */
const IDLE_RESCAN_MS = 60_000;
/** Per round, apart from those that have never been examined. */
const MAX_RESCANS = 10;

interface Scan {
  readonly needs: DatabaseNeeds;
  readonly lsn: string | null;
  readonly atMs: number;
}

export class Fitness {
  readonly #context: AgentContext;
  readonly #scans = new Map<string, Scan>();
  readonly #trials: LibraryTrials;
  /** The outcome of the last comparison. It outlasts the master, which is when it matters. */
  #shortfalls: readonly string[] = [];
  /** Why the comparison is incomplete; null if it is not. */
  #obstacle: string | null = 'its agent is still examining it';
  #master: ServerId | null = null;
  #round = { key: '', atMs: Number.NEGATIVE_INFINITY };

  constructor(context: AgentContext) {
    this.#context = context;
    this.#trials = new LibraryTrials(context.site);
  }

  isUnfit(): boolean {
    return this.#isFollowing() && this.#shortfalls.length > 0;
  }

  /** An incomplete comparison is not `ok`, but does not prevent a failover: no difference is known. */
  concerns(): readonly Concern[] {
    const { server } = this.#context.site;
    if (!this.#isFollowing()) return [];
    const unchecked = `${server} may not be able to serve the application as the master does: ${this.#obstacle}.`;
    return [
      ...this.#shortfalls.map((text) => ({ word: 'not promotable', text: `${server} cannot be promoted: ${text}` })),
      ...(this.#obstacle === null ? [] : [{ word: 'not compared', text: unchecked }]),
    ];
  }

  async reconcile(facts: Facts): Promise<void> {
    const { site, hbaFence } = this.#context;
    this.#master = followedBy(facts);
    const [key, nowMs] = [`${facts.started} ${this.#master} ${facts.sync_names}`, site.timers.nowMs()];
    const isTroubled = this.#obstacle !== null || this.isUnfit();
    const isDue = key !== this.#round.key || nowMs - this.#round.atMs >= INTERVAL_MS[isTroubled ? 'troubled' : 'usual'];
    // The fence keeps even the agent out of the databases.
    if (!isDue || hbaFence.isEnabled) return;
    this.#round = { key, atMs: nowMs };
    // A session of its own, because a failover must not wait for these queries.
    await using(openLocal(site), (session) => this.#examine(session, facts)).catch((error: unknown) => {
      this.#obstacle = `its agent cannot examine it (${errorMessage(error).slice(0, 200)})`;
      throw error;
    });
  }

  #isFollowing(): boolean {
    const { site, group } = this.#context;
    return this.#master !== null && group().master !== site.server;
  }

  async #examine(session: Session, facts: Facts): Promise<void> {
    const { site, group } = this.#context;
    const unscanned = await this.#scanDatabases(session, facts);
    if (this.isUnfit()) this.#trials.expireFailures();
    const profile = await this.#profile(session, facts);
    const unexamined = this.#trials.takeObstacle() ?? unscanned;
    // A full disk must not stop the comparison.
    await save(join(site.dataDir, PUBLISHED), profile).catch(() => undefined);
    if (this.#master === null) return void ([this.#shortfalls, this.#obstacle] = [[], unexamined]);
    const theirs = await mastersProfile(site, this.#master);
    const { sync_names: names } = facts;
    const isKept = site.settings.acknowledgements === 0 && names !== NO_STANDBY && !isManagedSyncNames(names);
    const standby = {
      profile,
      syncNames: isKept ? names : '',
      others: group().servers.filter((server) => server !== site.server),
      roles: await readRoles(session, [...profile.rules, ...(theirs?.rules ?? [])]),
    };
    this.#shortfalls = theirs === null ? [] : shortfalls(standby, theirs);
    this.#obstacle =
      theirs === null ? `the agent of ${this.#master} has not described its host. Check that it runs` : unexamined;
  }

  /** Returns why a database is unknown, or null. One that has been examined before keeps that result. */
  async #scanDatabases(session: Session, facts: Facts): Promise<string | null> {
    const { site } = this.#context;
    const [lsn, atMs] = [facts.wal_end?.lsn ?? facts.replayed, site.timers.nowMs()];
    const names = await listOf(session, USABLE_DATABASES);
    for (const name of this.#scans.keys()) if (!names.includes(name)) this.#scans.delete(name);
    const stale = [...this.#scans]
      .filter(([, scan]) => scan.lsn !== lsn || atMs - scan.atMs >= IDLE_RESCAN_MS || this.isUnfit())
      .toSorted(([, a], [, b]) => a.atMs - b.atMs)
      .slice(0, MAX_RESCANS);
    let obstacle: string | null = null;
    for (const name of [...names.filter((each) => !this.#scans.has(each)), ...stale.map(([each]) => each)]) {
      try {
        this.#scans.set(name, { needs: await needsOf(site, name, facts.version), lsn, atMs });
      } catch (error) {
        if (atMs - (this.#scans.get(name)?.atMs ?? Number.NEGATIVE_INFINITY) >= 2 * IDLE_RESCAN_MS)
          obstacle = `its agent cannot examine the database ${name} (${errorMessage(error).slice(0, 200)})`;
      }
    }
    return obstacle;
  }

  async #profile(session: Session, facts: Facts): Promise<Profile> {
    const { site, group } = this.#context;
    const needs = [...this.#scans.values()].map((scan) => scan.needs);
    const [settings, rules] = [await describeSettings(site, session), await readRules(session)];
    const mappings = (await readMappings(session, rules, facts.version)).map((line) => `"${line}" in pg_ident.conf`);
    const members = group().servers.flatMap((server) => addressesOf(splitAddress(server).host, site.login.resolver));
    const standbys = await session.json(STANDBYS, standbysSchema);
    return {
      missing: [...(await missingFor(site, session, needs, this.#trials)), ...settings.missing],
      provided: [...settings.provided, ...mappings],
      expected: [...settings.expected, ...mappings],
      custom: settings.custom,
      collations: Object.fromEntries(needs.flatMap(({ collations }) => Object.entries(collations))),
      rules: [...rules],
      outsiders: standbys.flatMap(({ name, address }) => (members.includes(address ?? '') ? [] : name)),
    };
  }
}

/** The files that a release removes. */
export function profileFiles(site: Site): readonly string[] {
  return [join(site.dataDir, PUBLISHED), keptFile(site)];
}

function keptFile({ workDir }: Site): string {
  return join(workDir, 'master-profile.json');
}

const standbysSchema = z.array(z.object({ name: z.string(), address: z.nullable(z.string()) }));

const STANDBYS = `select to_json(array(select json_build_object('name', application_name, 'address', client_addr)
  from pg_stat_replication where state in ('catchup', 'streaming') order by application_name))`;

/** The last one that was read is kept on disk, and stands in for a master that does not respond. */
async function mastersProfile(site: Site, master: ServerId): Promise<Profile | null> {
  const kept = keptFile(site);
  const query = `select encode(pg_read_binary_file('${PUBLISHED}', 0, ${MAX_PROFILE_BYTES}, true), 'base64')`;
  const read = await queryServer(site, master, (session) => session.query(query)).then(firstValue, () => null);
  const profile = parseProfile(Buffer.from(read ?? '', 'base64').toString());
  if (profile !== null) await save(kept, profile).catch(() => undefined);
  return profile ?? parseProfile(readOrEmpty(kept));
}

const MAX_PROFILE_BYTES = 4_000_000;

function parseProfile(text: string): Profile | null {
  return profileSchema.safeParse(parseJson(text)).data ?? null;
}

async function save(file: string, profile: Profile): Promise<void> {
  const text = JSON.stringify(profile);
  if (text === readOrEmpty(file)) return;
  await writeFile(`${file}.new`, text, { mode: 0o640 });
  await rename(`${file}.new`, file);
}
