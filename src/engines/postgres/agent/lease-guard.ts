// Makes the agent the guard of its server: it fences a master whose monitor has not renewed the lease.

import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import type { Log } from '../../../platform/log.js';
import { createMutex } from '../../../platform/mutex.js';
import { hostNowMs } from '../../../platform/processes/uptime.js';
import { Countdown, TOO_LATE, type Deadline } from '../../contract/guard.js';
import type { Site } from '../host/site.js';

export interface LeaseGuardOptions {
  readonly site: Site;
  readonly log: Log;
  readonly fence: () => Promise<unknown>;
  readonly suspend: () => Promise<unknown>;
}

/** An agent that was down for longer than the lease waits this long for its monitor, which retries twice a second. */
const RESTART_GRACE_MS = 1500;
const RESTART_ASK_MS = 1000;

/** The deadline is also kept in a file for the next agent. It needs no flush: after a reboot the server is a standby. */
export class LeaseGuard {
  readonly #countdown: Countdown;
  readonly #file: string;
  readonly #inOrder = createMutex();
  #onChange = (): void => undefined;

  constructor({ site, log, fence, suspend }: LeaseGuardOptions) {
    const succeeds = (work: () => Promise<unknown>) => () =>
      work().then(
        () => true,
        () => false,
      );
    this.#file = join(site.workDir, 'lease');
    this.#countdown = new Countdown({
      timers: site.timers,
      ask: succeeds(fence),
      suspend: succeeds(suspend),
      onExpired: (method) => {
        log.warn({ server: site.server, method }, 'the lease was not renewed: writes are stopped');
        this.#onChange();
      },
    });
    if (existsSync(this.#file)) this.#countdown.set(inherited(readOrEmpty(this.#file)));
  }

  /** Throws unless the guard is bound to the deadline. Null disarms it. */
  async arm(deadline: Deadline | null): Promise<void> {
    this.#countdown.set(deadline);
    if (deadline === null) return this.#inOrder(() => rm(this.#file, { force: true })).finally(this.#onChange);
    if (this.#countdown.hasExpired) throw new Error(TOO_LATE);
    // A slow or full disk must not cost the lease. The next agent then finds an earlier deadline.
    const text = `${deadline.askAtMs} ${deadline.suspendAtMs} ${hostNowMs()}\n`;
    void this.#inOrder(() => writeFile(this.#file, text))
      .catch(() => undefined)
      .then(this.#onChange);
  }

  /** Resolves when the master does not depend on this guard alone: its monitor is seen alive, or its writes have stopped. */
  untilRelieved(): Promise<void> {
    return new Promise((resolve) => (this.#countdown.isRunning ? (this.#onChange = resolve) : resolve()));
  }

  /** A monitor that was stopped just before an unfence may send it after its lease has ended. */
  requireLease(): void {
    if (this.#countdown.hasExpired) throw new Error('stays fenced, because its lease has ended');
  }

  close(): void {
    this.#countdown.set(null);
  }
}

/** A file that is damaged, or was written before the clock restarted at a reboot, counts as a lease that has ended. */
function inherited(text: string): Deadline {
  const [askAtMs = 0, suspendAtMs = 0, writtenAtMs = Number.NaN] = text.split(' ').map(Number);
  const nowMs = hostNowMs();
  const earliestMs = nowMs + RESTART_GRACE_MS;
  if (writtenAtMs <= nowMs && askAtMs >= earliestMs) return { askAtMs, suspendAtMs };
  return { askAtMs: earliestMs, suspendAtMs: earliestMs + RESTART_ASK_MS };
}
