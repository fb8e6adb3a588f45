import type { ServerId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { CopyRequest } from '../../contract/diverged-writes.js';
import { parseInfo, parseWhole } from '../connection/info.js';
import { promote } from '../actions/promote.js';
import { settingOf, textOf } from '../connection/reply.js';
import { ALLOW_COPIES, isWithholding, WITHHOLD_COPIES } from '../session/full-sync.js';
import type { RedisPeer, Session, SessionOptions } from '../session/session.js';
import { copyAppendOnly } from './append-only.js';
import type { CopyMeans } from './copy-diverged-writes.js';

interface Given {
  readonly session: Session;
  readonly request: CopyRequest;
  readonly server: ServerId;
  readonly options: Omit<SessionOptions, 'address'>;
}

const QUESTION_MS = 2000;
const DETACH_MS = 5000;

/** The questions of a copy on the server's ordinary connection, while the data come on a separate one. */
export function meansOf({ session, request, server, options: { auth, tls, timers } }: Given): CopyMeans {
  const ask = <T>(task: (peer: RedisPeer) => Promise<T | null>): Promise<T | null> =>
    session.run({ kind: 'question', timeoutMs: QUESTION_MS, task, otherwise: () => null });
  return {
    request,
    address: splitAddress(server),
    auth,
    tls,
    timers,
    detach: () =>
      session.run({
        kind: 'action',
        timeoutMs: DETACH_MS,
        task: (peer) => promote(peer, { opens: false, limits: null }),
        otherwise: ({ why }) => ({ isDone: false, reason: why }),
      }),
    allowingCopy: async (start) => {
      const isException = await ask(makeException);
      try {
        return await start();
      } finally {
        if (isException === true) await ask(({ link }) => link.call(...WITHHOLD_COPIES));
      }
    },
    askPercent: () => ask(readSavedPercent),
    copyAppendOnly: async () => copyAppendOnly({ server, appendonly: await ask(readAppendOnly), request, timers }),
  };
}

/** Replicas that wait would get the same copy, so they are disconnected first. */
async function makeException({ link }: RedisPeer): Promise<boolean> {
  if (!(await isWithholding(link))) return false;
  await Promise.all([link.call('CLIENT', 'KILL', 'TYPE', 'replica'), link.call(...ALLOW_COPIES)]);
  return true;
}

async function readAppendOnly({ link }: RedisPeer): Promise<string | null> {
  return settingOf(await link.call('CONFIG', 'GET', 'appendonly'));
}

/** Only a save that is under way has these fields. */
async function readSavedPercent({ link }: RedisPeer): Promise<number | null> {
  const info = parseInfo(textOf(await link.call('INFO', 'persistence')));
  const done = parseWhole(info.get('current_save_keys_processed'));
  const total = parseWhole(info.get('current_save_keys_total'));
  return done === null || total === null || total === 0 ? null : Math.min(100, Math.floor((100 * done) / total));
}
