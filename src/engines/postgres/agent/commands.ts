// The agent's replication commands: promote, detach, follow, and copy diverged writes.

import type { ServerId } from '../../../../sentinel/index.js';
import type { AgentResponse, AgentCommand } from '../agent-link/protocol.js';
import {
  DETACHED,
  followedBy,
  hasReplayedLocalWal,
  isPaused,
  isReplaying,
  senderOf,
  type Facts,
} from '../sql/facts.js';
import { firstValue } from '../sql/session.js';
import { within, pause } from '../../../platform/timers.js';
import { copyLostRows } from './lost-rows/copy-lost-rows.js';
import { compareWith, type Comparison } from './rejoin/compare.js';
import { restartThroughSingleUser } from './server/single-user.js';
import { conninfoTo, linkTo } from './server/files.js';
import { endsOnOwnTimeline } from './server/local-wal.js';
import { requireFullReplay, terminateReaders, terminateReceiver } from './server/promotion.js';
import type { LeftMs } from './server/writes.js';
import type { AgentContext } from './maintenance/context.js';
import { syncNamesOf } from './maintenance/standbys.js';

/** A command in progress. */
export interface Call {
  readonly leftMs: LeftMs;
  /** Aborts when the monitor has closed the connection. */
  readonly signal: AbortSignal;
  readonly send: (response: AgentResponse) => Promise<void>;
}

/** The master has a different system identifier. */
export class OtherCluster extends Error {
  readonly master: ServerId;

  constructor(master: ServerId) {
    super(`belongs to a different cluster than ${master}`);
    this.master = master;
  }
}

/** Clears a standby's upstream. It neither forks nor accepts writes until it is unfenced. */
export async function promote(context: AgentContext, call: Call): Promise<void> {
  const { site, sessions } = context;
  const facts = await awaitFacts(context, call);
  if (!facts.is_standby) return;
  requireFullReplay(facts);
  const sync = site.settings.acknowledgements === 0 ? {} : { synchronous_standby_names: syncNamesOf(context, facts) };
  await sessions.set({ ...sync, primary_conninfo: '' });
  await terminateReceiver(context, call.leftMs() / 2);
  // Lets replay proceed while the monitors commit the group state. Unfencing retries this.
  if (isReplaying(facts)) void terminateReaders(sessions).catch(() => undefined);
}

/** A WAL receiver that takes longer to exit is killed. */
const RECEIVER_MS = 1000;

/** Resolves when the server no longer acknowledges WAL to the lost master. Only `follow` and `promote` undo this. */
export async function detach(context: AgentContext, lost: ServerId): Promise<void> {
  const { site, sessions } = context;
  const facts = await sessions.facts();
  const isFollowing = followedBy(facts) === lost;
  if (isFollowing) await sessions.set({ primary_conninfo: `${conninfoTo(site, lost)} ${DETACHED}` });
  // While replay is blocked, the receiver stays connected to its previous master regardless of the setting.
  if (isFollowing || senderOf(facts) === lost) await terminateReceiver(context, RECEIVER_MS);
}

/** Makes the server a standby of `master`. Diverged WAL is discarded only with `mayDiscard`. */
export async function follow(
  context: AgentContext,
  { master, mayDiscard, isSuccessor = false }: Omit<Extract<AgentCommand, { kind: 'follow' }>, 'kind'>,
  call: Call,
): Promise<void> {
  const { site, sessions, writes, rejoin, group } = context;
  if (rejoin.isDataUnavailable()) return rejoin.follow(master);
  if (master === group().detachment?.master) throw new Error(`is a witness of the failover that replaces ${master}`);
  const facts = await awaitFacts(context, call);
  if (writes.isPrimary(facts)) {
    await writes.fence();
    // Writes have stopped. If the shutdown is slow, the successor proceeds, and this server is rewound later.
    return within({
      timers: site.timers,
      timeoutMs: 0.8 * call.leftMs(),
      work: writes.demote(master),
      onTimeout: () => undefined,
    });
  }
  const followed = followedBy(facts);
  if (mayDiscard || followed === null || !group().servers.includes(followed)) {
    const { local, master: theirs, fork } = await compareOrRefuse(context, master);
    const timeline = local.ancestry[0].number;
    if (fork.bytes > 0 && !mayDiscard) throw new Error(`has diverged from ${master}`);
    if (fork.bytes > 0)
      return rejoin.begin(master, timeline === theirs.ancestry[0].number ? 'cloning' : 'rewinding', timeline);
  }
  // A standby switches its upstream only after replaying all the WAL that it has.
  const noDelay = isSuccessor && facts.has_apply_delay ? { recovery_min_apply_delay: '0' } : {};
  await sessions.set({ ...linkTo(site, master), ...noDelay });
  if (isSuccessor && isPaused(facts)) await sessions.quick().query('select pg_wal_replay_resume()');
  // A reader that blocks replay delays the connection to the new master, whose commits may be waiting for it.
  if (isReplaying(facts)) void terminateReaders(sessions).catch(() => undefined);
}

const PROGRESS_MS = 2000;

/** Streams the server's diverged writes. It must be a standby, so that they cannot change. */
export async function copy(context: AgentContext, master: ServerId, { signal, send }: Call): Promise<AgentResponse> {
  const { site, sessions, hbaFence } = context;
  let percent = 0;
  const reportProgress = (): void => {
    cancel = site.timers.after(PROGRESS_MS, reportProgress);
    void send({ kind: 'progress', percent }).catch(() => undefined);
  };
  let cancel = site.timers.after(PROGRESS_MS, reportProgress);
  try {
    if (context.writes.isPrimary(await sessions.facts())) throw new Error('is not a standby yet');
    await awaitReplay(context, signal);
    const isLocked = endsOnOwnTimeline(site) && firstValue(await sessions.slow().query(HAS_LOCKS)) === 't';
    // A server that is merely behind must not write WAL.
    if (isLocked && (await compareOrRefuse(context, master)).fork.bytes > 0) {
      await restartThroughSingleUser(context);
      await awaitReplay(context, signal);
    }
    if (context.writes.isPrimary(await sessions.facts())) throw new Error('is no longer a standby');
    // A former primary's HBA fence would also reject the sessions that read its rows.
    await hbaFence.find();
    if (hbaFence.isEnabled) await hbaFence.disable();
    const { local, fork, isUndecided } = await compareOrRefuse(context, master);
    if (isUndecided) throw new Error(`is ahead of ${master}, which has not been unfenced yet`);
    return await copyLostRows({ site, local, fork, signal, send, onPercent: (value) => void (percent = value) });
  } finally {
    cancel();
  }
}

/** Whether replay holds a lock that blocks readers. */
const HAS_LOCKS = "select exists (select from pg_locks where locktype = 'relation' and mode = 'AccessExclusiveLock')";

/** Commits replayed after the copy would be rewound without being saved. */
async function awaitReplay({ site, postmaster, sessions }: AgentContext, signal: AbortSignal): Promise<void> {
  const isDone = (facts: Facts): boolean => hasReplayedLocalWal(facts) && !isReplaying(facts);
  while (postmaster.isRestarting || !isDone(await sessions.facts())) {
    signal.throwIfAborted();
    await pause(site.timers, 100);
  }
}

async function compareOrRefuse(
  { site }: AgentContext,
  master: ServerId,
): Promise<Comparison & { readonly fork: NonNullable<Comparison['fork']> }> {
  const comparison = await compareWith(site, master);
  if (comparison.fork === null) throw new OtherCluster(master);
  return { ...comparison, fork: comparison.fork };
}

/** Waits for a server that the agent is restarting. */
async function awaitFacts({ site, postmaster, sessions }: AgentContext, { leftMs }: Call): Promise<Facts> {
  const wasRestarting = postmaster.isRestarting;
  await postmaster.awaitRestart(leftMs());
  for (;;) {
    if (leftMs() <= 0) throw new Error('timed out');
    const facts = await sessions.facts();
    if (!wasRestarting || hasReplayedLocalWal(facts)) return facts;
    await pause(site.timers, 10);
  }
}
