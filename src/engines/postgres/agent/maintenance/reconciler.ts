// Prepares the local server for its group, and corrects drift once a second: role, settings, slots and replication.

import type { Concern } from '../../../../../sentinel/index.js';
import { errorMessage } from '../../../../platform/errors.js';
import type { Problem } from '../../agent-link/protocol.js';
import { queryServer } from '../../host/connect.js';
import { missingRole } from '../../host/role.js';
import { listensOnOwnAddress, unservedAddresses } from '../../host/listening.js';
import { hasUnmanagedStandbys, leftoverRecoveryTargets, missingSettings } from '../../host/required-settings.js';
import { STANDBY_SILENCE_MS } from '../../host/keys.js';
import { trustRules } from '../../host/trust-rules.js';
import { followedBy, isStreaming, type Facts } from '../../sql/facts.js';
import { firstValue, literal, passwordOf } from '../../sql/session.js';
import { isAdopted } from '../rejoin/copy-data.js';
import { setOffline } from '../server/files.js';
import { noteOwnTimeline } from '../server/local-wal.js';
import { dropFormerSlot, hasOperatorsLink } from './adopted-standby.js';
import { adopt } from './adoption.js';
import { countHosts, type AgentContext } from './context.js';
import { advanceUnusedCopies, configureSynchronization, noteMastersSlots } from './foreign-slots.js';
import type { LeaderKey } from './leader-key.js';
import { readinessOf, type Readiness } from './readiness.js';
import { repairReplication, type Following } from './replication.js';
import { reconcileSlots } from './slots.js';
import { inheritedNames, noteWaiting, syncCandidates, syncNamesNow } from './standbys.js';
import type { Watchdog } from './watchdog.js';

export interface ReconcilerOptions extends AgentContext {
  readonly watchdog: Watchdog;
  readonly leaderKey: LeaderKey;
  readonly leaseMs: () => number;
  /** Returns a function that applies a change, unless the monitor has sent a command since this call. */
  readonly changer: () => Following['change'];
}

/** Reported from adoption until the server is reachable. */
export const PREPARING: Problem = { fault: 'not-ready', detail: 'its agent is preparing it' };

/** Interval for checking state that rarely changes. */
const RECHECK_INTERVAL_MS = 10_000;
const STALLED_MS = 3000;
/** No client relies on a server while it is first prepared after a clone or rewind, so it needs no `allow_restart`. */
const FRESH_MS = 60_000;

const LISTEN = 'listen_addresses';
const LISTENING = `select current_setting('${LISTEN}') as now, current_setting('hba_file') as hba_file,
  (select setting from pg_file_settings where lower(name) = '${LISTEN}' order by seqno desc limit 1) as next`;

export class Reconciler {
  /** Why the server is not part of the group yet; null when it is. */
  problem: Problem | null = null;
  readiness: Readiness = { isUnfit: false, concerns: [] };
  readonly #options: ReconcilerOptions;
  #slotWarnings: readonly Concern[] = [];
  #verified = { started: '', atMs: 0 };
  /** The effective values of the settings that are pending a restart. */
  readonly #former = new Map<string, string>();
  /** Settings that were reverted because the server failed to start. */
  readonly #undone = new Set<string>();
  /** The postmaster, role, member count, addresses and password for which the server was last prepared. */
  #prepared = { key: '', atMs: 0 };
  /** `listen_addresses` of the server when it was last prepared. */
  #listensOn: string | null = null;
  /** The `trust` rule because of which the server is not made to listen on its virtual addresses. */
  #openRule: string | undefined;
  /** From the adoption until the server is prepared. */
  #isJustAdopted = false;
  #comparedAtMs = 0;
  #advancedAtMs = 0;
  #replay = { lsn: '', sinceMs: 0 };
  readonly #written = new Set<string>();
  readonly #restartedFor = new Set<string>();

  constructor(options: ReconcilerOptions) {
    this.#options = options;
  }

  concerns(): readonly Concern[] {
    const concerns = [...this.#listeningConcerns(), ...this.readiness.concerns, ...this.#slotWarnings];
    if (this.#undone.size === 0) return concerns;
    const text = `${this.#options.site.server} failed to start with new values of ${[...this.#undone].join(', ')}, so they were reverted. See the server log. To try again, restart quorate-postgres.`;
    return [{ word: null, text }, ...concerns];
  }

  #listeningConcerns(): readonly Concern[] {
    const { site } = this.#options;
    const unserved = this.#listensOn === null ? [] : unservedAddresses(site, this.#listensOn);
    const remedy =
      this.#openRule === undefined
        ? " until it is restarted with listen_addresses = '*'. Run: ts restart"
        : `: listen_addresses = '*' would expose a rule that needs no password (${this.#openRule}). Require a password there, or set listen_addresses yourself. Then run: ts restart`;
    const text = `${site.server} does not listen on ${unserved.join(', ')}${remedy}`;
    return unserved.length === 0 ? [] : [{ word: 'not listening', text }];
  }

  async run(): Promise<void> {
    const { site, postmaster, sessions, rejoin, watchdog, leaderKey, changer } = this.#options;
    if (leaderKey.isInDoubt()) return;
    if (rejoin.isDataUnavailable()) return void (this.problem = null);
    if (!isAdopted(site)) {
      this.problem = (await adopt(this.#options)) ?? PREPARING;
      this.#isJustAdopted = true;
      return;
    }
    if (postmaster.failure !== null) await this.#undoSettings();
    if (watchdog.facts === null || postmaster.isRestarting || postmaster.running() === null) return;
    const change = changer();
    const facts = await sessions.facts();
    await this.#verify(facts);
    const walEnd = facts.is_standby ? null : facts.wal_end;
    // Failures are deferred: the first step fails on a full disk, the second until the settings are in effect.
    const noteFailure =
      walEnd === null ? null : await noteOwnTimeline(site, walEnd.timeline).then(() => null, errorMessage);
    const failure = (await this.#reconcileSlots(facts).then(() => null, errorMessage)) ?? noteFailure;
    await this.#prepare(facts, change).catch((error: unknown) => {
      if (this.problem === PREPARING)
        this.problem = { fault: 'not-ready', detail: `its agent cannot prepare it: ${errorMessage(error)}` };
      throw error;
    });
    if (postmaster.isRestarting) return;
    // After a crash, a master must restart as a standby without an upstream.
    if (!facts.is_standby && facts.conninfo !== '') await change(() => sessions.set({ primary_conninfo: '' }));
    await this.#reconcileSync(facts, change);
    await (facts.is_standby ? this.#reconcileReplication(facts, change) : this.#reconcileForeignSlots(facts));
    if (failure !== null) throw new Error(failure);
  }

  async #reconcileSlots(facts: Facts): Promise<void> {
    this.#slotWarnings = await reconcileSlots(this.#options, facts);
  }

  /** Rechecks on every run while there are concerns, so that a fix shows immediately. */
  async #verify({ started }: Facts): Promise<void> {
    const { site, sessions } = this.#options;
    const isFresh =
      started === this.#verified.started && site.timers.nowMs() - this.#verified.atMs < RECHECK_INTERVAL_MS;
    if (isFresh && this.readiness.concerns.length === 0) return;
    this.readiness = await readinessOf(site, sessions.slow());
    this.#verified = { started, atMs: site.timers.nowMs() };
  }

  /** Restores the values with which the server last ran. */
  async #undoSettings(): Promise<void> {
    const { site, log } = this.#options;
    if (this.#former.size === 0) return;
    const values = Object.fromEntries(this.#former);
    await setOffline(site, values);
    for (const name of this.#former.keys()) this.#undone.add(name);
    this.#former.clear();
    log.warn({ values }, 'reverted settings that prevented startup');
  }

  async #prepare(facts: Facts, change: Following['change']): Promise<void> {
    const { site, log, postmaster, sessions, writes, rejoin, group } = this.#options;
    const addresses = [...site.virtualAddresses, ...site.readerAddresses].join();
    const key = `${facts.started} ${facts.is_standby} ${countHosts(group())} ${addresses} ${await passwordOf(site.login)}`;
    if (
      this.problem === null &&
      key === this.#prepared.key &&
      site.timers.nowMs() - this.#prepared.atMs < RECHECK_INTERVAL_MS
    )
      return;
    const pending = await this.#writeSettings(facts);
    const isNew = writes.flags().includes('as-found');
    this.#listensOn = firstValue(await sessions.slow().query('show listen_addresses'));
    if (pending !== '' && this.#mayRestart(facts, isNew) && !this.#restartedFor.has(pending)) {
      return change(() => {
        this.#restartedFor.add(pending);
        log.info({ settings: pending }, 'restarting the server to apply settings');
        return postmaster.restart();
      });
    }
    // Only after the restart: with the role, a monitor can log in and unfence the server, which forbids a restart.
    const statements = facts.is_standby ? [] : await missingRole(sessions.slow(), site.login);
    if (statements.length > 0) {
      await sessions.slow().query(statements.join(';'));
      log.info({ role: site.login.user }, 'role prepared');
    }
    if (!facts.is_standby || isStreaming(facts))
      void rejoin.cleanUp().catch((err: unknown) => log.warn({ err }, 'cannot remove a leftover clone'));
    this.problem = isNew ? await this.#whyUnreachable(pending) : null;
    this.#prepared = { key, atMs: site.timers.nowMs() };
    this.#isJustAdopted = false;
  }

  /** Commits and readers may depend on a server that replicates, so it is left to `ts restart` unless it is of no use. */
  #mayRestart(facts: Facts, isNew: boolean): boolean {
    const { site, rejoin } = this.#options;
    const [isFollowing, listensOn] = [followedBy(facts) !== null, this.#listensOn ?? ''];
    const isFresh = site.timers.nowMs() - rejoin.endedAtMs < FRESH_MS && this.#prepared.atMs <= rejoin.endedAtMs;
    // A master with a recovery target cannot be unfenced.
    if (isFollowing ? isFresh : facts.recovery_target !== null) return true;
    if (!site.settings.allow_restart || !(isNew || isFollowing)) return false;
    if (facts.recovery_target !== null || !listensOnOwnAddress(site, listensOn)) return true;
    return isFollowing
      ? this.#isJustAdopted && unservedAddresses(site, listensOn).length > 0
      : facts.standbys.length === 0;
  }

  /** A standby asks its master too, because it would bring its own limits along in a promotion. */
  async #hasUnmanagedStandbys(facts: Facts): Promise<boolean> {
    const { site, sessions, group } = this.#options;
    const { servers, master } = group();
    if (await hasUnmanagedStandbys(sessions.slow(), servers)) return true;
    if (followedBy(facts) === null) return false;
    return (
      master === null ||
      queryServer(site, master, (session) => hasUnmanagedStandbys(session, servers)).catch(() => true)
    );
  }

  /** `ts setup` and `ts join` have asked about the addresses of that time. Nobody has about one that was added later. */
  async #findOpenRule(): Promise<string | undefined> {
    const { site, sessions } = this.#options;
    const [found = {}] = await sessions.slow().query(LISTENING);
    const [now, next] = [found['now'] ?? '', found['next'] ?? found['now'] ?? ''];
    const isLater = !this.#isJustAdopted && listensOnOwnAddress(site, now) && unservedAddresses(site, next).length > 0;
    return isLater ? trustRules(found['hba_file'] ?? '')[0] : undefined;
  }

  /** Returns the names of the settings that are pending a restart. */
  async #writeSettings(facts: Facts): Promise<string> {
    const { site, log, sessions, group } = this.#options;
    const missingIf = (isUnmanaged: boolean) =>
      missingSettings(site, sessions.slow(), { hosts: countHosts(group()), hasUnmanagedStandbys: isUnmanaged });
    const all = await missingIf(false);
    const isRaise = all.some(({ name }) => name === 'max_wal_senders');
    const missing = isRaise && (await this.#hasUnmanagedStandbys(facts)) ? await missingIf(true) : all;
    this.#openRule = missing.some(({ name }) => name === LISTEN) ? await this.#findOpenRule() : undefined;
    const wanted = missing.filter(({ name }) => !this.#undone.has(name) && (name !== LISTEN || !this.#openRule));
    this.#former.clear();
    for (const { name } of wanted.filter(({ needsRestart }) => needsRestart))
      this.#former.set(name, firstValue(await sessions.slow().query(`show ${name}`)) ?? '');
    const changes = [...wanted, ...(await leftoverRecoveryTargets(site, sessions.slow()))];
    const fresh = changes.filter(
      ({ name, value, needsRestart }) => !needsRestart || !this.#written.has(`${facts.started} ${name} ${value}`),
    );
    for (const { name, value, needsRestart, why, isReset = false } of fresh) {
      await sessions
        .slow()
        .query(isReset ? `alter system reset ${name}` : `alter system set ${name} = ${literal(value)}`);
      if (needsRestart) this.#written.add(`${facts.started} ${name} ${value}`);
      log.info({ name, value, needsRestart, why }, 'setting changed');
    }
    if (fresh.length > 0) await sessions.reload();
    return changes
      .filter(({ needsRestart }) => needsRestart)
      .map(({ name }) => name)
      .join(', ');
  }

  async #whyUnreachable(pending: string): Promise<Problem | null> {
    const { site } = this.#options;
    const reason = await queryServer(site, site.server, (session) => session.ready).then(() => null, errorMessage);
    if (reason === null) return null;
    const advice =
      pending === ''
        ? 'Check its port and listen_addresses'
        : `It needs a restart for ${pending}: restart it, or set postgres.allow_restart`;
    return { fault: 'not-ready', detail: `it cannot be reached at its address (${reason}). ${advice}` };
  }

  async #reconcileSync(facts: Facts, change: Following['change']): Promise<void> {
    const { site, log, sessions, writes, watchdog, leaderKey } = this.#options;
    // The watchdog may not have seen a standby that has just changed its name, which would count as silent.
    watchdog.standbys.note(facts, site.timers.nowMs());
    const awaited = [...syncCandidates(this.#options), ...inheritedNames(this.#options, facts)];
    // The lease of a lone host does not show that it is not cut off, and Patroni would promote a standby without its commits.
    const isLongAlone = !leaderKey.isTied() && this.#isLongWithout(awaited, site.settings.acknowledgements);
    const names = syncNamesNow(this.#options, facts, { isLongAlone, hasWaited: noteWaiting(this.#options, facts) });
    if (names === facts.sync_names || (names === '' && writes.fencedMs() !== null)) return;
    await change(() => sessions.set({ synchronous_standby_names: names }));
    log.info({ names }, 'synchronous standbys');
  }

  /** Whether fewer than `count` of these standbys have replied for so long that a failover would have fenced this master. */
  #isLongWithout(servers: readonly string[], count: number): boolean {
    const { site, watchdog, leaseMs } = this.#options;
    const aloneMs = site.timers.nowMs() - watchdog.standbys.lastEnoughAtMs(servers, count);
    // Without its monitor a master cannot know whether its standbys were detached for a failover.
    return aloneMs > Math.max(STANDBY_SILENCE_MS, 2 * leaseMs()) && !watchdog.isMonitorSilent();
  }

  async #reconcileForeignSlots(facts: Facts): Promise<void> {
    const { site, watchdog, writes, group } = this.#options;
    const nowMs = site.timers.nowMs();
    await noteMastersSlots(site, facts);
    if (!watchdog.isMonitorSilent() && writes.fencedMs() === null) {
      const awaited = group().servers.filter((server) => !this.#isLongWithout([server], 1));
      await configureSynchronization(this.#options, facts, awaited);
    }
    if (nowMs - this.#advancedAtMs < RECHECK_INTERVAL_MS) return;
    this.#advancedAtMs = nowMs;
    await advanceUnusedCopies(this.#options, facts);
    if (!facts.is_standby) await dropFormerSlot(this.#options);
  }

  async #reconcileReplication(facts: Facts, change: Following['change']): Promise<void> {
    const { site, group } = this.#options;
    const [master, nowMs] = [followedBy(facts), site.timers.nowMs()];
    if (this.#replay.lsn !== `${master} ${facts.replayed}`)
      this.#replay = { lsn: `${master} ${facts.replayed}`, sinceMs: nowMs };
    if (
      master === null ||
      master !== group().master ||
      (isStreaming(facts) && !hasOperatorsLink(site, facts) && nowMs - this.#comparedAtMs < RECHECK_INTERVAL_MS)
    )
      return;
    this.#comparedAtMs = nowMs;
    await repairReplication(this.#options, {
      master,
      facts,
      change,
      isStalled: nowMs - this.#replay.sinceMs > STALLED_MS,
    });
  }
}
