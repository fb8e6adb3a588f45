// Recovers a standby that rejects connections until it receives more WAL. The monitor's commands cannot, because they
// all need a session.

import type { ServerId } from '../../../../../sentinel/index.js';
import type { PidFile } from '../../host/data-directory.js';
import { queryServer } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { followedBy, isDetached } from '../../sql/facts.js';
import { lsnOf, offsetOf } from '../../sql/timeline.js';
import { read } from '../rejoin/compare.js';
import { restartThroughSingleUser } from '../server/single-user.js';
import { linkTo, setOffline, timelinesIn } from '../server/files.js';
import { endsOnOwnTimeline, isInLocalWal } from '../server/local-wal.js';
import { SERVER_PROGRAMS, isInState, processesIn, signal, titleOf } from '../server/processes.js';
import { readControl, readSetting } from '../server/run-program.js';
import type { AgentContext } from './context.js';

/** Replay that sleeps this long is waiting for WAL. A `restore_command` gets more time. */
const STUCK_MS = { usual: 1500, restoring: 15_000 };
/** Cap on the exponential backoff after unsuccessful recoveries. */
const MAX_STUCK_MS = 60_000;

export class StuckStart {
  readonly #context: AgentContext;
  /** Since when every check has found replay asleep. */
  #sinceMs: number | null = null;
  /** Attempts since the server last accepted connections. */
  #recoveries = 0;

  constructor(context: AgentContext) {
    this.#context = context;
  }

  async check(running: PidFile): Promise<void> {
    const { site, log, group } = this.#context;
    const nowMs = site.timers.nowMs();
    if (running.status === 'ready') this.#recoveries = 0;
    this.#sinceMs = this.#isWaiting(running) ? (this.#sinceMs ?? nowMs) : null;
    const sleptMs = nowMs - (this.#sinceMs ?? nowMs);
    if (sleptMs < Math.min(MAX_STUCK_MS, STUCK_MS.usual * 2 ** this.#recoveries)) return;
    if (sleptMs < STUCK_MS.restoring && (await readSetting(site, 'restore_command')) !== '') return;
    this.#sinceMs = null;
    const conninfo = await readSetting(site, 'primary_conninfo');
    if (isDetached({ conninfo })) return this.#followMaster(running);
    const followed = followedBy({ is_standby: true, conninfo });
    if (followed !== null) {
      if (followed !== group().master && group().servers.includes(followed)) await this.#followMaster(running);
      return;
    }
    if (!endsOnOwnTimeline(site) || (await isBehindOthers(site, group().servers))) return this.#followMaster(running);
    if (!this.#isStillWaiting(running)) return;
    log.warn({ server: site.server }, 'aborting transactions left open by a crash');
    this.#recoveries += 1;
    await restartThroughSingleUser(this.#context);
  }

  #isWaiting({ status }: PidFile): boolean {
    const { site, postmaster } = this.#context;
    if (postmaster.isStopped || !['starting', 'standby'].includes(status)) return false;
    const pids = processesIn(site.dataDir, SERVER_PROGRAMS);
    return pids.some((pid) => /^postgres: (?:\S+: )?startup/.test(titleOf(pid)) && isInState(pid, 'sleeping'));
  }

  #isStillWaiting({ identity }: PidFile): boolean {
    const running = this.#context.postmaster.running();
    return running?.identity === identity && this.#isWaiting(running);
  }

  /** The previous master may never return. This is safe: PostgreSQL refuses to follow a master it has diverged from. */
  async #followMaster(running: PidFile): Promise<void> {
    const { site, log, group } = this.#context;
    const { master } = group();
    if (master === null || master === site.server || !this.#isStillWaiting(running)) return;
    log.warn({ master }, 'standby is waiting for WAL: switching to the current master');
    await setOffline(site, linkTo(site, master));
    signal(running.pid, 'SIGHUP');
  }
}

/** Whether another server has more WAL of this server's last timeline, as after restoring a disk snapshot. */
async function isBehindOthers(site: Site, servers: readonly ServerId[]): Promise<boolean> {
  const timeline = Math.max(...timelinesIn(site).withWal);
  const known = offsetOf((await readControl(site))('Minimum recovery ending location'));
  const isAhead = async (server: ServerId): Promise<boolean> => {
    const { facts, location } = await queryServer(site, server, read);
    const number = location.ancestry.findIndex((each) => each.number === timeline);
    const from = Math.max(known, location.ancestry[number]?.begin ?? Number.POSITIVE_INFINITY);
    const end =
      location.ancestry[number - 1]?.begin ?? (facts.is_standby ? offsetOf(facts.replayed ?? '0/0') : location.offset);
    if (end <= from) return false;
    return !(await isInLocalWal(site, timeline, ['-s', lsnOf(from), '-e', lsnOf(end)]).catch(() => false));
  };
  const others = servers.filter((server) => server !== site.server);
  return (await Promise.all(others.map((server) => isAhead(server).catch(() => false)))).includes(true);
}
