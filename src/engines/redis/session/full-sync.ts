import type { ServerReport } from '../../../../sentinel/index.js';
import { parseWhole } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf } from '../connection/reply.js';
import type { Words } from '../connection/transaction.js';
import { isFence, limitsIn, READ_LIMITS } from '../limits/write-limits.js';

const DELAY = 'repl-diskless-sync-delay';
/** The maximum that Redis accepts, in seconds. */
const FOR_EVER = 2_147_483_647;

/** Replicas that ask for a full copy wait, and keep their data. Partial resynchronisation goes on. */
export const WITHHOLD_COPIES: Words = ['CONFIG', 'SET', DELAY, String(FOR_EVER)];
/** Replicas get a full copy at once. */
export const ALLOW_COPIES: Words = ['CONFIG', 'SET', DELAY, '0'];

/**
 * Keeps a server that may have come back with old data from giving its replicas a full copy, which would replace their
 * newer data (docs/internals/adr/0056-no-copy-before-acceptance.md). A promotion or an unfence allows copies again. For
 * one server, through all its connections and processes.
 */
export class FullSyncGuard {
  #process = { instance: '', isFirstOpeningDue: false };
  #tended = '';

  /** Must be given the report of every probe. Sends commands only if the state of the server has changed. */
  async tend(link: RedisLink, { instance, role, isFenced, upstream }: ServerReport): Promise<void> {
    const isFencedMaster = role === 'master' && isFenced === true;
    if (this.#process.instance !== instance) this.#process = { instance, isFirstOpeningDue: isFencedMaster };
    const state = [instance, isFenced, upstream?.master, upstream?.isLinked].join();
    if (state === this.#tended) return;
    if (isFencedMaster) await withhold(link);
    else if ((isFenced === false || upstream?.isLinked === true) && (await isWithholding(link))) {
      await link.call(...ALLOW_COPIES);
    }
    this.#tended = state;
  }

  /** True once for a process that was found as a fenced master: its file may not withhold copies yet. */
  takeFirstOpening(): boolean {
    const { isFirstOpeningDue } = this.#process;
    this.#process = { ...this.#process, isFirstOpeningDue: false };
    return isFirstOpeningDue;
  }
}

/** Whether the server gives no full copy until it is told to. */
export async function isWithholding(link: RedisLink): Promise<boolean> {
  return (await readDelay(link)) === FOR_EVER;
}

/**
 * A process that was promoted or opened has no delay. Any other delay is made endless, by the first monitor that sees
 * it. The local monitor may have opened the server meanwhile: then this is undone.
 */
async function withhold(link: RedisLink): Promise<void> {
  const delay = await readDelay(link);
  if (delay === null || delay === 0 || delay === FOR_EVER) return;
  const [, told] = await Promise.all([link.call(...WITHHOLD_COPIES), link.call(...READ_LIMITS)]);
  const limits = limitsIn(told);
  if (limits !== null && !isFence(limits)) await link.call(...ALLOW_COPIES);
}

async function readDelay(link: RedisLink): Promise<number | null> {
  return parseWhole(settingOf(await link.call('CONFIG', 'GET', DELAY)) ?? undefined);
}
