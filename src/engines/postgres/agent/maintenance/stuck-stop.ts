// Names a shutdown that does not end. The server then only says that it is shutting down.

import type { Problem } from '../../agent-link/protocol.js';
import type { PidFile } from '../../host/data-directory.js';
import { programOf, type Site } from '../../host/site.js';

/** The agent kills a server that takes this long over a shutdown of its own, so this one is somebody else's. */
const STUCK_MS = 70_000;

export class StuckStop {
  readonly #site: Site;
  #stopping: { readonly identity: string; readonly sinceMs: number } | null = null;

  constructor(site: Site) {
    this.#site = site;
  }

  note(running: Pick<PidFile, 'identity' | 'status'> | null): void {
    if (running?.status !== 'stopping') this.#stopping = null;
    else if (running.identity !== this.#stopping?.identity)
      this.#stopping = { identity: running.identity, sinceMs: this.#site.timers.nowMs() };
  }

  problem(): Problem | null {
    const { timers, owner, dataDir } = this.#site;
    if (this.#stopping === null || timers.nowMs() - this.#stopping.sinceMs < STUCK_MS) return null;
    const command = `runuser -u ${owner} -- ${programOf(this.#site, 'pg_ctl')} stop -m immediate -D ${dataDir}`;
    const detail = `it has been shutting down for over a minute, and may be waiting for a session, a checkpoint, its archiver or a standby. To end it, run on its host: ${command}`;
    return { fault: 'not-ready', detail };
  }
}
