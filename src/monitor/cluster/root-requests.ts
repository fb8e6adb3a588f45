// Asks root to act on what the cluster has signed. The monitor can only leave files in its data directory: a systemd path
// unit then runs the programs that verify them (conf/systemd/quorate-members.service).

import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { allowlistLinesOf, unallowedIn } from '../../config/allowlist.js';
import type { MonitorConfig } from '../../config/config.js';
import { expectedFrom, isSelfUpdating, pendingSuccession, PERMITS_NAME, type Permit } from '../../config/permits.js';
import { DurableFile } from '../../platform/files/durable-file.js';
import { pollUntil } from '../../platform/timers.js';
import type { Environment } from '../host/environment.js';
import type { TrackedFile } from './host-file.js';

export interface RootRequestsOptions extends Pick<Environment, 'fs' | 'timers' | 'log'> {
  readonly file: TrackedFile;
}

/** Root's unit needs about a second. If it fails, a finding reports the missing rights. */
const ALLOW = { timeoutMs: 15_000, everyMs: 50 };

export class RootRequests {
  readonly #options: RootRequestsOptions;
  readonly #directory: string;
  /** The content of the file of permits. */
  #written: string;

  constructor(options: RootRequestsOptions) {
    this.#options = options;
    this.#directory = dirname(options.file.started.config.stateFile);
    const path = join(this.#directory, PERMITS_NAME);
    this.#written = existsSync(path) ? readFileSync(path, 'utf8') : '[]';
  }

  /** The lines of the allowlist that these groups would still lack after root has verified the permits. */
  unpermitted(config: MonitorConfig, permits: readonly Permit[]): readonly string[] {
    const lacking = unallowedIn(config);
    if (lacking.length === 0) return [];
    const permitted = new Set(allowlistLinesOf(expectedFrom(this.#options.file.loaded, permits), config));
    return lacking.filter((line) => !permitted.has(line));
  }

  /** Hands new permits to root, and waits until the groups have the rights that those grant. Never rejects. */
  async present(permits: readonly Permit[], config: MonitorConfig, isWanted: () => boolean): Promise<void> {
    const { file, fs, timers, log } = this.#options;
    const text = JSON.stringify(permits);
    // A power cut may have interrupted root while it installed a new authority.
    const isKnown = text === this.#written && pendingSuccession(file.loaded, permits) === null;
    if (isKnown || permits.length === 0 || !isSelfUpdating(file.loaded)) return;
    try {
      await new DurableFile({ fs, file: join(this.#directory, PERMITS_NAME) }).replace(text);
    } catch (err) {
      return log.warn({ err }, 'cannot ask root for the permitted rights');
    }
    this.#written = text;
    this.raiseFlag();
    const remaining = this.unpermitted(config, permits).length;
    await pollUntil(timers, () => !isWanted() || unallowedIn(config).length <= remaining, ALLOW);
  }

  /** Has root verify the permits and the admissions of the members. */
  raiseFlag(): void {
    const { fs, log } = this.#options;
    fs.append(join(this.#directory, 'members-changed'), '').catch((err: unknown) =>
      log.warn({ err }, 'cannot ask root to update the members'),
    );
  }
}
