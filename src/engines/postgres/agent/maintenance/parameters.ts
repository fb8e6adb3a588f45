// Applies `postgres.parameters` with ALTER SYSTEM, and reports pending restarts and settings that differ from the master's.

import type { Concern, ServerId } from '../../../../../sentinel/index.js';
import { errorCode, errorMessage } from '../../../../platform/errors.js';
import { createMutex } from '../../../../platform/mutex.js';
import { queryServer } from '../../host/connect.js';
import { HARMLESS_STRINGS } from '../../host/shared-settings.js';
import { differences, namesText, readSettings } from '../../sql/differences.js';
import { followedBy, isStreaming, type Facts } from '../../sql/facts.js';
import { literal } from '../../sql/session.js';
import { alteredSettings, readRecord, writeRecord } from '../server/overrides.js';
import type { AgentContext } from './context.js';

const RECHECK_INTERVAL_MS = 10_000;

/** The agent, or the purpose of a standby, makes these differ. */
const MAY_DIFFER =
  /^(?:hot_standby_feedback|sync_replication_slots|max_slot_wal_keep_size|restore_command|recovery_.*)$/;

/** PostgreSQL leaves the mark on a parameter that was added to a file, and removed again. */
const PENDING = `select name, setting from pg_settings where pending_restart
  and (source = 'configuration file' or lower(name) in (select lower(name) from pg_file_settings)) order by 1`;

export class ServerParameters {
  concerns: readonly Concern[] = [];
  readonly #context: AgentContext;
  readonly #withLock = createMutex();
  #checked = { key: '', atMs: 0 };
  #differing: readonly string[] = [];

  constructor(context: AgentContext) {
    this.#context = context;
  }

  async reconcile(facts: Facts): Promise<void> {
    const { site } = this.#context;
    const key = JSON.stringify([facts.started, site.settings.parameters]);
    if (key === this.#checked.key && site.timers.nowMs() - this.#checked.atMs < RECHECK_INTERVAL_MS) return;
    const { refusals, pending } = await this.apply();
    const isSettled = key === this.#checked.key && pending.length === 0 && isStreaming(facts);
    const differing = await this.#differences(isSettled ? followedBy(facts) : null);
    const notice = (names: readonly string[], word: string | null, text: string): readonly Concern[] =>
      names.length === 0 ? [] : [{ word, text, isNotice: true }];
    this.concerns = [
      ...refusals.slice(0, 3).map((text) => ({ word: null, text })),
      ...notice(pending, 'pending restart', `A change of ${namesText(pending)} needs a restart. Run: ts restart`),
      ...notice(
        differing,
        null,
        `${site.server} differs from the master in ${namesText(differing)}. Unless that is intended, set them in postgres.parameters, or in postgresql.conf on each host`,
      ),
    ];
    this.#checked = { key, atMs: site.timers.nowMs() };
  }

  /** Resolves with advice about the parameters that the server refuses, and the names that are pending a restart. */
  apply(): Promise<Record<'refusals' | 'pending', readonly string[]>> {
    return this.#withLock(async () => {
      const { site, sessions } = this.#context;
      const refusals = await this.#write();
      const rows = await sessions.slow().query(PENDING);
      const running = rows.map(({ name, setting }) => [name ?? '', setting ?? null] as const);
      await writeRecord(
        site,
        'running',
        Object.fromEntries(running.filter(([name]) => site.settings.parameters?.[name] !== undefined)),
      );
      return { refusals, pending: running.map(([name]) => name) };
    });
  }

  async #write(): Promise<readonly string[]> {
    const { site, log, sessions } = this.#context;
    const { parameters = {} } = site.settings;
    const [before, altered] = [readRecord(site, 'shared'), alteredSettings(site)];
    const removed = Object.fromEntries(Object.keys(before).map((name) => [name, null]));
    const wanted = Object.entries({ ...readRecord(site, 'overridden'), ...removed, ...parameters });
    const changes = wanted.filter(([name, value]) => (altered.get(name) ?? null) !== value);
    const [refusals, applied] = [[] as string[], new Map(Object.entries(parameters))];
    for (const [name, value] of changes) {
      const reason = await this.#alter(name, value);
      if (reason === null) log.info({ name, value }, 'parameter changed');
      else
        refusals.push(
          `The parameter ${name} is not applied: ${reason}. Correct it, or run: ts config unset postgres.parameters.${name}`,
        );
      // Its removal must not reset a value that the operator has set.
      if (reason !== null && !Object.hasOwn(before, name)) applied.delete(name);
    }
    if (changes.length > refusals.length) await sessions.reload();
    await writeRecord(site, 'shared', Object.fromEntries(applied));
    await writeRecord(site, 'overridden', {});
    return refusals;
  }

  /** Resolves with the reason for a refusal, or null. */
  async #alter(name: string, value: string | null): Promise<string | null> {
    const session = this.#context.sessions.slow();
    const [found] = await session.query(`select vartype from pg_settings where lower(name) = ${literal(name)}`);
    if (found === undefined) return 'this version of PostgreSQL, with its preloaded libraries, does not know it';
    if (found['vartype'] === 'string' && !HARMLESS_STRINGS.test(name))
      return 'it can be set only in postgresql.conf on each host';
    try {
      await session.query(
        value === null ? `alter system reset ${name}` : `alter system set ${name} = ${literal(value)}`,
      );
      return null;
    } catch (error) {
      if (/^(?:22|42|55|0A)/.test(errorCode(error))) return errorMessage(error);
      throw error;
    }
  }

  /** A difference must last for two checks, because the hosts do not apply a change at the same moment. */
  async #differences(master: ServerId | null): Promise<readonly string[]> {
    const { site } = this.#context;
    const read = (server: ServerId) => queryServer(site, server, readSettings).catch(() => []);
    const before = this.#differing;
    this.#differing = master === null ? [] : differences(await read(site.server), await read(master));
    return this.#differing.filter((name) => before.includes(name) && !MAY_DIFFER.test(name));
  }
}
