// Keeps clients out of a running server through pg_hba.conf, and verifies that they are rejected.

import * as z from 'zod/mini';
import { readPidFile, socketPathOf } from '../../host/data-directory.js';
import { FENCE_TEST_USER, isHbaFenced, releaseHba, rulesOf, sharedRulesIn, writeHba } from '../../host/hba.js';
import type { Site } from '../../host/site.js';
import { AGENT_NAME } from '../../sql/facts.js';
import { firstValue, literal } from '../../sql/session.js';
import { pause } from '../../../../platform/timers.js';
import { flush } from './files.js';
import { SERVER_PROGRAMS, clientTitleOf, processesIn, signal, worksIn } from './processes.js';
import { readSetting } from './run-program.js';
import type { Sessions } from './sessions.js';
import { connect } from 'node:net';
import { dirname } from 'node:path';

export interface HbaFenceOptions {
  readonly site: Site;
  readonly sessions: Sessions;
  /** The servers and monitors of the group. */
  readonly members: () => readonly string[];
  /** `postgres.pg_hba`; null until the monitor has sent it. */
  readonly sharedRules: () => readonly string[] | null;
}

/** Returns an SQL condition that selects the sessions to terminate now. Throws to abort. */
export type TerminationFilter = (waitedMs: number) => string;

const MAX_TRIES = 3;

const processesSchema = z.array(z.object({ pid: z.number(), is_client: z.boolean() }));

/** `pg_hba.conf` is the only fence that clients cannot bypass and that can be lifted without a restart. */
export class HbaFence {
  readonly #options: HbaFenceOptions;
  #file: string | null = null;
  #isEnabled = false;

  constructor(options: HbaFenceOptions) {
    this.#options = options;
  }

  /** Whether the file rejects clients. The server may not have reloaded it yet. */
  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** Must be called first. Locates the file, and detects a fence left by a previous agent. */
  async find(): Promise<void> {
    if (this.#file === null) this.#use(firstValue(await this.#options.sessions.quick().query('show hba_file')) ?? '');
  }

  /** Like `find`, without a session. */
  async findWhileDown(): Promise<void> {
    if (this.#file === null) this.#use(await readSetting(this.#options.site, 'hba_file'));
  }

  /** Rewrites the rules if the members have changed or the file was replaced. */
  async repair(): Promise<void> {
    if (this.#write(this.#isEnabled)) await this.#options.sessions.reload();
  }

  /** The fence stays enabled if the server fails to load the file. */
  async disable(): Promise<void> {
    this.#write(false);
    await this.#options.sessions.reload();
    if (!(await isFenceInForce(this.#options.site))) return;
    this.#write(true);
    await this.#throwIfInvalid('unfenced');
    throw new Error(`cannot be unfenced, because it failed to load ${this.#file}: see its log`);
  }

  /** Removes the fence and its test from the file. */
  async remove(): Promise<void> {
    releaseHba(this.#file ?? '');
    this.#isEnabled = false;
    await flush(dirname(this.#file ?? ''));
    await this.#options.sessions.reload();
  }

  /** Takes effect at the next start; the running server is not reloaded. */
  async enableOnDisk(): Promise<void> {
    this.#write(true);
    await flush(this.#file ?? '');
  }

  /** Resolves when no client is connected and none can connect. */
  async enable(filter: TerminationFilter): Promise<void> {
    const { site, sessions } = this.#options;
    this.#write(true);
    for (let tries = 1; ; tries += 1) {
      await sessions.reload();
      const isInForce = await isFenceInForce(site);
      if (!isInForce) await this.#throwIfInvalid('fenced');
      // The test login also fails while clients occupy all connection slots.
      await this.dismiss(filter);
      if (isInForce) return;
      if (tries === MAX_TRIES)
        throw new Error(`cannot be fenced, because it failed to load ${this.#file}: see its log`);
    }
  }

  /** Whether the fence is still in effect, and no client has slipped past it. */
  async isIntact(): Promise<boolean> {
    const { site, sessions } = this.#options;
    if (!(await isFenceInForce(site))) return false;
    const isAdmitted = `datname = 'postgres' and (usename = ${literal(site.login.user)} or usename = ${literal(site.owner)} and client_port = -1)`;
    const query = `select exists (select from pg_stat_activity
      where datid is not null and backend_type in ('client backend', 'walsender') and not (${isAdmitted}))`;
    return firstValue(await sessions.quick().query(query)) === 'f';
  }

  /** Whether background workers, such as a subscription's, may write. They respawn, and bypass `pg_hba.conf`. */
  async hasWorkers(): Promise<boolean> {
    const query = `select exists (select from pg_subscription where subenabled) or exists (select from pg_stat_get_activity(null)
      where datid is not null and backend_type not in ('client backend', 'autovacuum worker', 'parallel worker', 'walsender'))`;
    return firstValue(await this.#options.sessions.quick().query(query)) === 't';
  }

  /** Terminates the existing sessions. Unless the fence is enabled, clients can reconnect. */
  async dismiss(filter: TerminationFilter): Promise<void> {
    const { dataDir, timers } = this.#options.site;
    const startedAtMs = timers.nowMs();
    let awaited: readonly number[] | null = null;
    while (awaited === null || awaited.length > 0) {
      if (awaited !== null) await pause(timers, 1 + (timers.nowMs() - startedAtMs) / 20);
      const running: readonly number[] =
        awaited?.filter((pid) => worksIn(pid, dataDir, SERVER_PROGRAMS)) ?? processesIn(dataDir, SERVER_PROGRAMS);
      const condition = filter(timers.nowMs() - startedAtMs);
      if (running.length === 0) return;
      const known = await this.#terminateSessions(running, condition);
      const unknown = running.filter((pid) => !known.has(pid) && isLoggingIn(pid, this.#options.site));
      for (const pid of unknown) signal(pid, 'SIGTERM');
      awaited = [...unknown, ...running.filter((pid) => known.get(pid) === true)];
    }
  }

  /** Maps each process in `pg_stat_activity` to whether it is a client. */
  async #terminateSessions(pids: readonly number[], condition: string): Promise<ReadonlyMap<number, boolean>> {
    const { site, sessions } = this.#options;
    const isOurs = `(usename = ${literal(site.login.user)} and datname = 'postgres' or usename = ${literal(site.owner)} and starts_with(application_name, '${AGENT_NAME}'))`;
    const found = await sessions.quick().json(
      `select coalesce(json_agg(json_build_object('pid', pid, 'is_client', is_client,
         'ended', case when is_client and (${condition}) then pg_terminate_backend(pid) end)), '[]')
       from (select *, coalesce(datid is not null and backend_type <> 'autovacuum worker' and not ${isOurs}, false) as is_client
             from pg_stat_activity where pid = any ('{${pids.join(',')}}')) as each`,
      processesSchema,
    );
    return new Map(found.map(({ pid, is_client }) => [pid, is_client]));
  }

  async #throwIfInvalid(wanted: 'unfenced' | 'fenced'): Promise<void> {
    const query = `select 'line ' || line_number || ': ' || error from pg_hba_file_rules where type is null`;
    const hbaError = firstValue(await this.#options.sessions.quick().query(query));
    if (hbaError !== null) throw new Error(`cannot be ${wanted}, because ${this.#file} has an error in ${hbaError}`);
  }

  #use(file: string): void {
    if (this.#file === null) this.#isEnabled = isHbaFenced(file);
    this.#file = file;
  }

  #write(isEnabled: boolean): boolean {
    const { site, members, sharedRules } = this.#options;
    const file = this.#file ?? '';
    const isChanged = writeHba(
      file,
      [...rulesOf(site, members()), ...(sharedRules() ?? sharedRulesIn(file))],
      isEnabled,
    );
    this.#isEnabled = isEnabled;
    return isChanged;
  }
}

/** A client that has not authenticated yet is missing from `pg_stat_activity`, and the old rules still apply to it. */
function isLoggingIn(pid: number, site: Site): boolean {
  const title = clientTitleOf(pid, site);
  return title !== '' && !/^(?:logger|stats collector|archiver)\b/.test(title) && pid !== readPidFile(site)?.pid;
}

const PROTOCOL_3 = 196_608;
/** An AuthenticationCleartextPassword message. */
const PASSWORD_REQUEST = Buffer.from('R\0\0\0\x08\0\0\0\x03');

/**
 * Tests the running server rather than the file, because a failed reload leaves the old rules in effect even if the
 * file is valid by now. Starts a login and abandons it, which the server does not log.
 */
function isFenceInForce(site: Site): Promise<boolean> {
  const found = readPidFile(site);
  if (found === null) return Promise.resolve(false);
  const fields = Buffer.from(`user\0${FENCE_TEST_USER}\0\0`);
  const head = Buffer.alloc(8);
  head.writeInt32BE(head.length + fields.length);
  head.writeInt32BE(PROTOCOL_3, 4);
  return new Promise((resolve) => {
    const socket = connect(socketPathOf(found));
    socket.write(Buffer.concat([head, fields]));
    socket.once('data', (response: Buffer) => {
      resolve(response.equals(PASSWORD_REQUEST));
      socket.destroy();
    });
    socket.on('error', () => resolve(false));
    socket.on('close', () => resolve(false));
  });
}
