import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Facts } from '../../sql/facts.js';
import { NO_STANDBY } from '../server/writes.js';
import type { AgentContext } from './context.js';

/** Remembers when each standby last answered the primary. A connection stays for a while after the other end has gone. */
export class StandbyTracker {
  readonly #heard = new Map<string, { readonly replyTime: string | null; readonly atMs: number }>();
  #primarySinceMs: number;

  constructor(nowMs: number) {
    this.#primarySinceMs = nowMs;
  }

  note(facts: Facts, nowMs: number): void {
    if (facts.is_standby) this.#primarySinceMs = nowMs;
    for (const { name, reply_time: replyTime } of facts.standbys) {
      if (this.#heard.get(name)?.replyTime !== replyTime) this.#heard.set(name, { replyTime, atMs: nowMs });
    }
  }

  /** When so many of these servers had last answered; not before the server became a primary. */
  lastEnoughAtMs(servers: readonly string[], count: number): number {
    const times = servers.map((server) => this.#heard.get(server)?.atMs ?? 0).toSorted((a, b) => b - a);
    return count === 0 ? Number.POSITIVE_INFINITY : Math.max(this.#primarySinceMs, times[count - 1] ?? 0);
  }
}

/** The value of `synchronous_standby_names` that the configuration asks for. */
export function syncNamesOf({ site, group }: Pick<AgentContext, 'site' | 'group'>): string {
  const { servers, leaving } = group();
  const others = servers.filter((server) => server !== site.server && server !== leaving).toSorted();
  const { acknowledgements } = site.settings;
  return acknowledgements === 0 || others.length === 0
    ? ''
    : `ANY ${acknowledgements} (${others.map((server) => `"${server}"`).join(', ')})`;
}

/** Records whether the server has waited for standbys since the configuration asks for that, and returns it. */
export function noteWaiting(context: Pick<AgentContext, 'site' | 'group'>, facts: Facts): boolean {
  const marker = join(context.site.workDir, 'synchronous');
  const [isWanted, isNoted] = [syncNamesOf(context) !== '', existsSync(marker)];
  if (!isWanted && isNoted) rmSync(marker);
  if (isWanted && !isNoted && facts.sync_names.startsWith('ANY ')) writeFileSync(marker, '');
  return isWanted && isNoted;
}

/**
 * The value for this moment. A primary begins to wait for standbys only when it has them, so the first clones stop no write.
 * `isLongAlone`: it has lacked them for longer than a lease lasts, so it is not merely cut off. `hasWaited`: it has had the
 * setting before, so an empty one was reset by somebody else.
 */
export function syncNamesNow(
  context: Pick<AgentContext, 'site' | 'group'>,
  facts: Facts,
  { isLongAlone, hasWaited }: { isLongAlone: boolean; hasWaited: boolean },
): string {
  const { acknowledgements, when_alone: whenAlone } = context.site.settings;
  // On a primary only its opening ends that.
  if (facts.sync_names === NO_STANDBY) return facts.is_standby ? syncNamesOf(context) : NO_STANDBY;
  if (acknowledgements === 0) return /^ANY \d+ \(".+:\d+"\)$/.test(facts.sync_names) ? '' : facts.sync_names;
  if (facts.is_standby || (hasWaited && whenAlone === 'wait')) return syncNamesOf(context);
  const members: readonly string[] = context.group().servers;
  const streaming = facts.standbys.filter(({ name, state }) => state === 'streaming' && members.includes(name));
  if (facts.sync_names === '' && (isLongAlone || streaming.length < acknowledgements)) return '';
  return isLongAlone && whenAlone === 'continue' ? '' : syncNamesOf(context);
}
