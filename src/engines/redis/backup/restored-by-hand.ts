// Tells a server that was started on a backup from one that has restarted after a crash. Both have old data, but only
// a backup was put in place long after its snapshot was taken.

import type { ProbeResult, ServerId } from '../../../../sentinel/index.js';
import type { Mutex } from '../../../platform/mutex.js';
import { openLineCoprocess } from '../../../platform/processes/coprocess.js';
import { launcherFor } from '../../../platform/processes/launcher.js';
import { within, type Timers } from '../../../platform/timers.js';
import { settingOf } from '../connection/reply.js';
import type { RedisPeer, Session } from '../session/session.js';

export interface RestoreDetectorOptions {
  /** As `quorate-process` knows it. */
  readonly server: ServerId;
  readonly session: Session;
  readonly timers: Timers;
  /** Shared by all groups, so that a host's many servers do not start as many programs at once. */
  readonly inTurn: Mutex;
}

/** How long the first report of a process waits for the answer. */
const WAIT_MS = 200;
const TIMEOUT_MS = 2000;

/** Returns a filter for the probe results of a server on this host. */
export function createRestoreDetector(
  options: RestoreDetectorOptions,
): (result: ProbeResult) => ProbeResult | Promise<ProbeResult> {
  let known = { instance: '', isRestored: false };
  return (result) => {
    if (result.kind !== 'answered') return result;
    const mark = (): ProbeResult => (known.isRestored ? { ...result, isRestored: true } : result);
    const isWaiting = result.role === 'master' && result.isFenced === true && result.hasData !== false;
    if (isWaiting && known.instance === result.instance) return mark();
    known = { instance: result.instance, isRestored: false };
    const process = known;
    if (!isWaiting) return result;
    const work = options.inTurn(
      async () => void (process.isRestored = process === known && (await wasReplaced(options))),
    );
    return within({ timers: options.timers, timeoutMs: WAIT_MS, work, onTimeout: () => undefined }).then(mark);
  };
}

/** The allowance for a save, on a file system that does not record when a file was created. */
const SLOWEST_SAVE = { seconds: 10, bytesPerSecond: 5_000_000 };
/** An older change of the file is not why the server was started. */
const RECENT_SECONDS = 3600;

async function wasReplaced({ server, session, timers }: RestoreDetectorOptions): Promise<boolean> {
  const file = await session.run({ kind: 'query', timeoutMs: TIMEOUT_MS, task: loadedFile, otherwise: () => null });
  if (file === null) return false;
  const program = openLineCoprocess({ launcher: launcherFor('quorate-process'), timers });
  const answer = await program.ask(`snapshot ${server} ${Buffer.from(`/${file}`).toString('hex')}`, TIMEOUT_MS);
  void program.close();
  const [, snapshotAge = 0, fileAge = 0, bytes = 0] =
    /^done (\d+) (\d+) (\d+)$/.exec(answer.isAnswered ? answer.line : '')?.map(Number) ?? [];
  return fileAge < RECENT_SECONDS && snapshotAge - fileAge > SLOWEST_SAVE.seconds + bytes / SLOWEST_SAVE.bytesPerSecond;
}

/** Null if the server has loaded an append-only file instead. */
async function loadedFile({ link }: RedisPeer): Promise<string | null> {
  const read = async (name: string) => settingOf(await link.call('CONFIG', 'GET', name));
  const [appendonly, file] = await Promise.all([read('appendonly'), read('dbfilename')]);
  return appendonly === 'no' ? file : null;
}
