import type { PidFile } from '../../engines/postgres/host/data-directory.js';
import { followedBy } from '../../engines/postgres/sql/facts.js';
import { endCrashedTransactions, endsOnOwnTimeline, isBehindOthers } from '../server/crash-recovery.js';
import { linkTo, setOffline } from '../server/files.js';
import { SERVER_PROGRAMS, isSleeping, processesIn, signal, titleOf } from '../server/processes.js';
import { readSetting } from '../server/run-program.js';
import type { Parts } from './parts.js';

/** A replay that has slept for this long waits for more WAL, in ms. With a `restore_command` it may wait for that. */
const STUCK_MS = { usual: 1500, restoring: 15_000 };

/** Helps a standby that admits no session before it gets more WAL. No order can do that, because all need a session. */
export class StuckStart {
  readonly #parts: Parts;
  /** Since when the replay has slept at every look; null if it has not. */
  #sinceMs: number | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async look(running: PidFile): Promise<void> {
    const { site, log, group } = this.#parts;
    const nowMs = site.timers.nowMs();
    this.#sinceMs = this.#isWaiting(running) ? (this.#sinceMs ?? nowMs) : null;
    const sleptMs = nowMs - (this.#sinceMs ?? nowMs);
    if (sleptMs < STUCK_MS.usual) return;
    if (sleptMs < STUCK_MS.restoring && (await readSetting(site, 'restore_command')) !== '') return;
    this.#sinceMs = null;
    const followed = followedBy({ is_standby: true, conninfo: await readSetting(site, 'primary_conninfo') });
    if (followed !== null) {
      if (followed !== group().master && group().servers.includes(followed)) await this.#followMaster(running);
      return;
    }
    if (!endsOnOwnTimeline(site)) return;
    if (await isBehindOthers(site, group().servers)) return this.#followMaster(running);
    if (!this.#isStillWaiting(running)) return;
    log.warn({ server: site.server }, 'the server waits for transactions that a crash has ended');
    await endCrashedTransactions(this.#parts);
  }

  #isWaiting({ status }: PidFile): boolean {
    const { site, postmaster } = this.#parts;
    if (postmaster.isStopped || !['starting', 'standby'].includes(status)) return false;
    const pids = processesIn(site.dataDir, SERVER_PROGRAMS);
    return pids.some((pid) => /^postgres: (?:\S+: )?startup/.test(titleOf(pid)) && isSleeping(pid));
  }

  #isStillWaiting({ identity }: PidFile): boolean {
    const running = this.#parts.postmaster.running();
    return running?.identity === identity && this.#isWaiting(running);
  }

  /** Its former master may be gone for good. PostgreSQL does not follow a master that lacks some of its WAL. */
  async #followMaster(running: PidFile): Promise<void> {
    const { site, log, group } = this.#parts;
    const { master } = group();
    if (master === null || master === site.server || !this.#isStillWaiting(running)) return;
    log.warn({ master }, 'this standby waits for WAL of a former master, so it follows the present one');
    await setOffline(site, linkTo(site, master));
    signal(running.pid, 'SIGHUP');
  }
}
