// Ties the first server of a takeover to Patroni's leader key. Until a standby has joined, this host needs no other's
// vote, and only the key shows whether Patroni's other members may have a new primary.

import { existsSync } from 'node:fs';
import type { Concern } from '../../../../../sentinel/index.js';
import { errorMessage } from '../../../../platform/errors.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { remove } from '../../../../platform/files/steps.js';
import type { Problem } from '../../agent-link/protocol.js';
import type { Facts } from '../../sql/facts.js';
import { isAdopted } from '../rejoin/copy-data.js';
import { leaderKeyFile } from '../server/files.js';
import { runProgram } from '../server/run-program.js';
import type { AgentContext } from './context.js';

/** Patroni's default `ttl`. Must match bin/quorate-leader-key. */
const CONFIRMATION_MS = 30_000;

export class LeaderKey {
  readonly #context: AgentContext;
  readonly #startedAtMs: number;
  #confirmedAtMs: number | null = null;
  /** Why the last watcher has exited; null since a confirmation. */
  #failure: string | null = null;
  /** Ends the running `quorate-leader-key watch`. */
  #watcher: AbortController | null = null;

  constructor(context: AgentContext) {
    this.#context = context;
    this.#startedAtMs = context.site.timers.nowMs();
  }

  isTied(): boolean {
    return existsSync(leaderKeyFile(this.#context.site));
  }

  /** Whether the server must be neither adopted nor started. */
  isInDoubt(): boolean {
    return this.isTied() && (this.#confirmedAtMs === null || this.#isOverdue());
  }

  problem(): Problem | null {
    if (!this.isInDoubt() || (this.#failure === null && !this.#isOverdue())) return null;
    const detail = `it could be a second primary, because Patroni's leader key is not confirmed: ${this.#failure ?? 'etcd does not answer'}. Restore the contact with etcd, or return the server to Patroni: see docs/start/coming-from-patroni.md#if-the-first-host-is-lost. ${this.#wayOut()}`;
    return { fault: 'not-ready', detail };
  }

  concerns(): readonly Concern[] {
    const text = `Until a standby has joined, ${this.#context.site.server} runs only while etcd confirms Patroni's leader key. ${this.#wayOut()}`;
    return this.isTied() ? [{ word: null, text, isNotice: true }] : [];
  }

  /** Keeps the watcher running while the key matters, and stops the server once a confirmation is overdue. */
  async reconcile(facts: Facts | null): Promise<void> {
    const { site, log, postmaster, group } = this.#context;
    const hasJoined = facts?.standbys.some(({ name }) => group().servers.some((server) => server === name)) === true;
    if (hasJoined) await this.untie();
    if (!this.isTied()) return this.close();
    if (this.#watcher === null) void this.#watch();
    if (!this.#isOverdue() || !isAdopted(site) || postmaster.running() === null) return;
    log.warn({ server: site.server }, "Patroni's leader key is not confirmed: stopping the server");
    await postmaster.stop();
    postmaster.release();
  }

  untie(): Promise<void> {
    this.close();
    return remove(leaderKeyFile(this.#context.site));
  }

  close(): void {
    this.#watcher?.abort();
  }

  #wayOut(): string {
    return `If no other member of Patroni is left, delete ${leaderKeyFile(this.#context.site)}`;
  }

  #isOverdue(): boolean {
    return this.#context.site.timers.nowMs() - (this.#confirmedAtMs ?? this.#startedAtMs) > CONFIRMATION_MS;
  }

  async #watch(): Promise<void> {
    const { site, log } = this.#context;
    const { signal } = (this.#watcher = new AbortController());
    const onLine = (line: string): void => {
      if (line === 'replaced') this.#confirmedAtMs = Number.NEGATIVE_INFINITY;
      if (line !== 'confirmed') return;
      this.#confirmedAtMs = site.timers.nowMs();
      this.#failure = null;
    };
    const command = readOrEmpty(leaderKeyFile(site)).split('\n');
    const reason = await runProgram(site, command, { signal, onLine }).catch(errorMessage);
    this.#watcher = null;
    if (signal.aborted || reason === this.#failure) return;
    this.#failure = reason;
    log.warn({ server: site.server, reason }, "cannot confirm Patroni's leader key");
  }
}
