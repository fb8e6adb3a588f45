// The agent's two sessions with the local server. Both reconnect on demand.

import { openLocal } from '../../host/connect.js';
import { readPidFile, socketPathOf } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { readerOf, type Facts, type Reader } from '../../sql/facts.js';
import { firstValue, literal, type Session } from '../../sql/session.js';
import { probeStartup } from '../../sql/startup-probe.js';
import { pause } from '../../../../platform/timers.js';

export class Sessions {
  readonly #site: Site;
  #quick: { readonly session: Session; readonly reader: Reader } | null = null;
  #slow: Session | null = null;

  constructor(site: Site) {
    this.#site = site;
  }

  /** For statements that never wait for the disk, so that a fence is not delayed. */
  quick(): Session {
    return this.#quickOne().session;
  }

  /** For all others. */
  slow(): Session {
    if (this.#slow?.isOpen() !== true) this.#slow = openLocal(this.#site);
    return this.#slow;
  }

  facts(): Promise<Facts> {
    return this.#quickOne().reader.facts();
  }

  /** For settings that need no restart. Resolves when they are in effect for the next statement of every session. */
  async set(values: Readonly<Record<string, string>>): Promise<void> {
    const session = this.slow();
    let isChanged = false;
    for (const [name, value] of Object.entries(values)) {
      if (firstValue(await session.query(`select current_setting('${name}')`)) === value) continue;
      await session.query(`alter system set ${name} = ${literal(value)}`);
      isChanged = true;
    }
    if (!isChanged) return;
    await this.reload();
    // The postmaster signals its children one by one, and accepts a connection only after the last of them.
    const running = readPidFile(this.#site);
    if (running !== null) await probeStartup({ path: socketPathOf(running) }).reply;
  }

  /** Resolves when new sessions get the reloaded configuration; never, if the postmaster hangs. */
  async reload(): Promise<void> {
    const session = this.quick();
    const before = firstValue(await session.query('select pg_conf_load_time(), pg_reload_conf()'));
    for (let waitMs = 0; firstValue(await session.query('select pg_conf_load_time()')) === before; waitMs += 1) {
      await pause(this.#site.timers, Math.min(100, waitMs / 4));
    }
  }

  close(): void {
    this.#quick?.session.close();
    this.#slow?.close();
  }

  #quickOne(): { readonly session: Session; readonly reader: Reader } {
    if (this.#quick?.session.isOpen() === true) return this.#quick;
    const session = openLocal(this.#site);
    return (this.#quick = { session, reader: readerOf(session) });
  }
}
