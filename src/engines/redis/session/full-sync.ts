// Prevents a server that may have restarted with stale data from overwriting its replicas by a full sync
// (docs/internals/adr/0056-no-copy-before-acceptance.md). A promotion or unfence allows full syncs again.

import type { ServerReport } from '../../../../sentinel/index.js';
import { parseWhole, type InfoFields } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf } from '../connection/reply.js';
import type { Command } from '../connection/transaction.js';
import { isFence, limitsIn, READ_LIMITS } from '../limits/write-limits.js';

export const DELAY = 'repl-diskless-sync-delay';
/** The maximum that Redis accepts, in seconds. */
const FOR_EVER = 2_147_483_647;

/** Replicas that request a full sync wait and retain their data. Partial resynchronisation is unaffected. */
export const WITHHOLD_FULL_SYNC: Command = ['CONFIG', 'SET', DELAY, String(FOR_EVER)];
export const ALLOW_FULL_SYNC: Command = ['CONFIG', 'SET', DELAY, '0'];

/** Tracks one server across reconnects and restarts. */
export class FullSyncGuard {
  #process = { instance: '', isFirstUnfenceDue: false };
  #reconciled = '';

  /** Call with every probe report. Sends commands only when the server's state has changed. */
  async reconcile(link: RedisLink, { instance, role, isFenced, upstream }: ServerReport): Promise<void> {
    const isFencedMaster = role === 'master' && isFenced === true;
    if (this.#process.instance !== instance) this.#process = { instance, isFirstUnfenceDue: isFencedMaster };
    const state = [instance, isFenced, upstream?.master, upstream?.isLinked].join();
    if (state === this.#reconciled) return;
    if (isFencedMaster) await withhold(link);
    else if ((isFenced === false || upstream?.isLinked === true) && (await isWithholding(link))) {
      await link.call(...ALLOW_FULL_SYNC);
    }
    this.#reconciled = state;
  }

  /** Makes the next probe read the delay. A server can leave a state and return to it between two probes. */
  invalidate(): void {
    this.#reconciled = '';
  }

  /** True once for a process first seen as a fenced master, whose redis.conf may not withhold full syncs yet. */
  takeFirstUnfence(): boolean {
    const { isFirstUnfenceDue } = this.#process;
    this.#process = { ...this.#process, isFirstUnfenceDue: false };
    return isFirstUnfenceDue;
  }
}

/** Whether INFO replication lists a replica or a backup that waits for a snapshot. */
export function isFullSyncAwaited(fields: InfoFields): boolean {
  for (let n = 0; fields.has(`slave${n}`); n++) if (fields.get(`slave${n}`)?.includes('state=wait_bgsave')) return true;
  return false;
}

export async function isWithholding(link: RedisLink): Promise<boolean> {
  return (await readDelay(link)) === FOR_EVER;
}

/**
 * A promoted or unfenced process has a delay of 0. The first monitor to see any other delay makes it infinite, and
 * reverts that if the local monitor has unfenced the server in the meantime.
 */
async function withhold(link: RedisLink): Promise<void> {
  const delay = await readDelay(link);
  if (delay === null || delay === 0 || delay === FOR_EVER) return;
  const [, limitsReply] = await Promise.all([link.call(...WITHHOLD_FULL_SYNC), link.call(...READ_LIMITS)]);
  const limits = limitsIn(limitsReply);
  if (limits !== null && !isFence(limits)) await link.call(...ALLOW_FULL_SYNC);
}

async function readDelay(link: RedisLink): Promise<number | null> {
  return parseWhole(settingOf(await link.call('CONFIG', 'GET', DELAY)) ?? undefined);
}
