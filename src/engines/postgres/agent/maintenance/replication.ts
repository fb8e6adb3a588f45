import type { ServerId } from '../../../../../sentinel/index.js';
import { readOrEmpty } from '../../host/data-directory.js';
import { askServer } from '../../host/other-server.js';
import { followedBy, historyOf, isPaused, isReplaying, isStreaming, type Facts } from '../../sql/facts.js';
import { firstValue } from '../../sql/session.js';
import { segmentName } from '../../sql/timeline.js';
import { compareWith, type Comparison } from '../rejoin/compare.js';
import { historyFile, timelinesIn } from '../server/files.js';
import { MASTERS_LIMITS } from '../server/launch.js';
import { endReaders } from '../server/promotion.js';
import { readControl } from '../server/run-program.js';
import type { AgentContext } from '../context.js';
import { advanceSlots } from './slots.js';

/** A standby that is told to follow the master of the table. */
export interface Following {
  readonly master: ServerId;
  readonly facts: Facts;
  /** Whether it has not replayed anything for some seconds. */
  readonly isStalled: boolean;
  /** Runs a change, unless the monitor has given a command meanwhile. */
  readonly change: (work: () => Promise<void> | void) => Promise<void>;
}

/** Finds out why a standby does not get on, and repairs that. */
export async function repairReplication(
  context: AgentContext,
  { master, facts, isStalled, change }: Following,
): Promise<void> {
  const { site, log, postmaster, sessions, rejoin } = context;
  const comparison = await compareWith(site, master);
  const { fork, masterFacts } = comparison;
  if (fork === null) return;
  if (fork.bytes > 0) {
    // Now it counts as a fenced master. So the monitor keeps what only it has, and then allows the rewind.
    log.warn({ master, bytes: fork.bytes }, 'this standby has WAL that the master lacks');
    return change(() => sessions.set({ primary_conninfo: '' }));
  }
  if (!isStreaming(facts) && isReplaying(facts)) await endReaders(sessions);
  await advanceSlots(context, facts, masterFacts);
  if (!isStalled || followedBy(masterFacts) !== null) return;
  const reason = (await lacksSettings(context, facts))
    ? 'the master has higher limits'
    : !isStreaming(facts) && (await knowsOtherTimeline(context, master, comparison))
      ? 'it knows a timeline that the master does not'
      : null;
  if (reason !== null) {
    log.warn({ master, reason }, 'this standby is restarted');
    return change(() => postmaster.restart());
  }
  if (isStreaming(facts) || masterFacts.is_standby || (await hasWalFor(context, master, comparison))) return;
  log.warn({ master }, 'the master no longer has the WAL that this standby needs, so it is cloned');
  await change(() => rejoin.begin(master, 'cloning', null));
}

/** A standby stops its replay when the master raises one of these settings above its own. */
async function lacksSettings({ site, sessions }: AgentContext, facts: Facts): Promise<boolean> {
  if (!isPaused(facts)) return false;
  const control = await readControl(site);
  const lacks = Object.entries(MASTERS_LIMITS).map(
    ([name, label]) => `current_setting('${name}')::int < ${Number(control(label))}`,
  );
  return firstValue(await sessions.slow().query(`select ${lacks.join(' or ')}`)) === 't';
}

/** It has the history of a later timeline from a master that is gone, and never fetches that number again. */
async function knowsOtherTimeline({ site }: AgentContext, master: ServerId, { own }: Comparison): Promise<boolean> {
  const later = timelinesIn(site).withHistory.filter((timeline) => timeline > own.line[0].number);
  return askServer(site, master, async (session) => {
    for (const timeline of later) {
      if ((await historyOf(session, timeline).catch(() => null)) !== readOrEmpty(historyFile(site, timeline)))
        return true;
    }
    return false;
  });
}

function hasWalFor({ site }: AgentContext, master: ServerId, { own }: Comparison): Promise<boolean> {
  return askServer(site, master, async (session) => {
    const segmentBytes = Number(
      firstValue(await session.query("select setting from pg_settings where name = 'wal_segment_size'")),
    );
    const needed = segmentName(0, own.offset, segmentBytes).slice(8);
    return (
      firstValue(
        await session.query(
          `select min(substr(name, 9) collate "C") <= '${needed}' from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'`,
        ),
      ) !== 'f'
    );
  });
}
