import type { PidFile } from '../../engines/postgres/host/data-directory.js';
import { followedBy } from '../../engines/postgres/sql/facts.js';
import { endCrashedTransactions, endsOnOwnTimeline } from '../server/crash-recovery.js';
import { linkTo, setOffline } from '../server/files.js';
import { SERVER_PROGRAMS, isSleeping, processesIn, signal, titleOf } from '../server/processes.js';
import { readSetting } from '../server/run-program.js';
import type { Parts } from './parts.js';

/** A replay that has slept for this long waits for more WAL, in ms. */
const STUCK_MS = 1500;

/** Helps a standby that admits no session before it gets more WAL. No order can do that, because all need a session. */
export class StuckStart {
  readonly #parts: Parts;
  /** Since when the replay has slept at every look; null if it has not. */
  #sinceMs: number | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async look(running: PidFile): Promise<void> {
    const { site, postmaster } = this.#parts;
    const nowMs = site.timers.nowMs();
    const isStarting = ['starting', 'standby'].includes(running.status) && !postmaster.isStopped;
    this.#sinceMs = isStarting && this.#isReplayAsleep() ? (this.#sinceMs ?? nowMs) : null;
    if (nowMs - (this.#sinceMs ?? nowMs) < STUCK_MS) return;
    this.#sinceMs = null;
    if (!endsOnOwnTimeline(site)) return this.#followMaster(running.pid);
    this.#parts.log.warn({ server: site.server }, 'the server waits for transactions that a crash has ended');
    await endCrashedTransactions(this.#parts);
  }

  #isReplayAsleep(): boolean {
    const pids = processesIn(this.#parts.site.dataDir, SERVER_PROGRAMS);
    return pids.some((pid) => /^postgres: (?:\S+: )?startup/.test(titleOf(pid)) && isSleeping(pid));
  }

  /** Its former master may be gone for good. PostgreSQL does not follow a master that lacks some of its WAL. */
  async #followMaster(postmasterPid: number): Promise<void> {
    const { site, log, group, rejoin } = this.#parts;
    const followed = followedBy({ is_standby: true, conninfo: await readSetting(site, 'primary_conninfo') });
    const { master, servers } = group();
    if (master === null || followed === null || [followed, site.server].includes(master)) return;
    if (!servers.includes(followed) || rejoin.lacksData()) return;
    log.warn({ master }, 'this standby waits for WAL of a former master, so it follows the present one');
    await setOffline(site, linkTo(site, master));
    signal(postmasterPid, 'SIGHUP');
  }
}
