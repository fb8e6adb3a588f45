import type { ActionResult, ProbeResult, ServerId } from '../../../sentinel/index.js';
import type { Advice, EngineServer, FenceResult } from '../contract/engine.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { adviceFor, adviseOn } from './advice.js';
import { dismiss } from './actions/clients.js';
import { endScript } from './actions/end-script.js';
import { audit, type AuditOptions } from './audit/audit.js';
import type { Profiles } from './audit/fit.js';
import { createAuditor } from './audit/auditor.js';
import { copyHistory } from './copy/copy-history.js';
import { meansOf } from './copy/means.js';
import { fence, unfence } from './actions/fence.js';
import { follow } from './actions/follow.js';
import type { Failure } from './connection/failure.js';
import { hold, resume } from './actions/handover.js';
import { probe, pulse } from './session/probe.js';
import { promote } from './actions/promote.js';
import { createSession, type RedisPeer, type Session, type SessionOptions } from './session/session.js';

export interface RedisServerOptions extends Omit<SessionOptions, 'address'> {
  /** The address from which connections are made. Absent: the kernel chooses. */
  readonly localAddress?: string | undefined;
  readonly server: ServerId;
  /** Whether its reports have the findings of audits. */
  readonly isAudited: boolean;
  readonly profiles: Profiles;
}

/** One Redis server, seen through one connection. */
export function createRedisServer({ server, isAudited, ...options }: RedisServerOptions): EngineServer {
  const access = { ...options, server, address: { ...splitAddress(server), localAddress: options.localAddress } };
  const session = createSession(access);
  const withFindings = createAuditor({ server, timers: options.timers, audit: (order) => audit(access, order) });
  const look = async (limitMs: number, task: (peer: RedisPeer) => Promise<ProbeResult>): Promise<ProbeResult> => {
    const result = await session.run({ kind: 'question', limitMs, task, otherwise: (failure) => failure.result });
    return isAudited ? withFindings(result) : result;
  };
  const act = async (limitMs: number, task: (peer: RedisPeer) => Promise<ActionResult>): Promise<ActionResult> => {
    const result = await session.run({ kind: 'action', limitMs, task, otherwise: ({ why }) => notDone(why) });
    return result.isDone ? result : { ...result, reason: `${server} ${result.reason}` };
  };
  return {
    server,
    probe: (limitMs) => look(limitMs, probe),
    pulse: (limitMs) => look(limitMs, pulse),
    promote: (order) => act(order.limitMs, (peer) => promote(peer, order)),
    fence: async (order) => {
      const task = (peer: RedisPeer): Promise<FenceResult> => fence(peer, order);
      const { limitMs } = order;
      const result = await session.run({ kind: 'action', limitMs, mayBeLate: true, task, otherwise: notFenced });
      return result.isDone ? result : { ...result, reason: `${server} ${result.reason}` };
    },
    interrupt: (limitMs) => endScript(access, limitMs),
    leave: (limitMs) => act(limitMs, (peer) => promote(peer, { opens: false, limits: null })),
    dismiss: (limitMs) => act(limitMs, dismiss),
    unfence: (order) => act(order.limitMs, (peer) => unfence(peer, order)),
    follow: (master, { keepsClients, limitMs }) =>
      act(limitMs, (peer) => follow(peer, { master, keepsClients, auth: options.auth })),
    copyHistory: (order) => copyHistory(meansOf({ session, order, options, server })),
    advise: (limitMs) => advise(session, access, limitMs),
    hold: (forMs, limitMs) => act(limitMs, (peer) => hold(peer, forMs)),
    resume: ({ dismissesClients, limitMs }) => act(limitMs, (peer) => resume(peer, dismissesClients)),
    onConnectionLost: (listener) => session.onLost(listener),
    onProcess: (listener) => {
      session.onMet(({ processId }) => {
        if (processId !== null) listener(processId);
      });
    },
    close: () => {
      options.profiles.delete(server);
      return session.close();
    },
  };
}

async function advise(session: Session, access: AuditOptions, limitMs: number): Promise<readonly Advice[]> {
  const [advice, { setup }] = await Promise.all([
    session.run({ kind: 'question', limitMs, task: adviseOn, otherwise: adviceFor }),
    audit(access, { triesWrite: false }),
  ]);
  const found = (setup ?? []).map(({ problem, hint, cause }) => ({
    problem: cause === undefined ? problem : `${problem}: ${cause}`,
    hint,
  }));
  return [...found, ...advice];
}

function notDone(reason: string): ActionResult {
  return { isDone: false, reason };
}

function notFenced({ isAnswer, result, why }: Failure): FenceResult {
  const isSilent = result.kind === 'silent' && isAnswer !== true;
  return { isDone: false, reason: why, server: result.kind === 'refused' ? 'gone' : isSilent ? 'silent' : 'answers' };
}
