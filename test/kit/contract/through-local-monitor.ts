// Runs the engine contract through a local monitor, for engines whose servers cannot be changed from another host.

import {
  epoch,
  hostOf,
  monitorId,
  smallGroup,
  type ActionResult,
  type DelegatedAction,
  type Message,
  type ServerId,
} from '../../../sentinel/index.js';
import { coreHostOf } from '../monitor/core-host.js';
import { idleFencer } from '../monitor/idle-fencer.js';
import { LedGroup } from '../../../src/monitor/groups/group.js';
import type { Engine, EngineServer } from '../../../src/engines/contract/engine.js';
import { decodeBatch, encodeBatch, encodeMessage } from '../../../src/net/peers/message-codec.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { actionRefusalText } from '../../../src/texts/refusals.js';
import type { EngineFixture } from './engine-contract.js';

/**
 * Wraps a fixture whose servers only their local monitor can change. The leader is on another host and sends requests
 * to the local monitor, which runs the real core. Each request and response is encoded and decoded as on a peer
 * link.
 */
export function throughLocalMonitor(fixture: EngineFixture): EngineFixture {
  return {
    ...fixture,
    createEngine: () => {
      const engine = fixture.createEngine();
      return { ...engine, attach: (server) => askedServer(engine, server) };
    },
  };
}

function askedServer(engine: Engine, server: ServerId): EngineServer {
  const near = engine.attach(server);
  const localMonitors = new Map<number, LocalMonitor>();
  const ask = (action: DelegatedAction, timeoutMs: number): Promise<ActionResult> => {
    const localMonitor = localMonitors.get(timeoutMs) ?? startLocalMonitor(engine, server, timeoutMs);
    localMonitors.set(timeoutMs, localMonitor);
    return localMonitor.ask(action);
  };
  return {
    server,
    probe: (timeoutMs) => near.probe(timeoutMs),
    ping: (timeoutMs) => near.ping(timeoutMs),
    fence: (options) => near.fence(options),
    dismiss: (timeoutMs) => near.dismiss(timeoutMs),
    unfence: (options) => near.unfence(options),
    onConnectionLost: (listener) => near.onConnectionLost(listener),
    onProcess: (listener) => near.onProcess?.(listener),
    promote: ({ timeoutMs, isReturn = false }) => ask({ kind: 'promote', server, isReturn }, timeoutMs),
    follow: (master, { keepsClients, timeoutMs }) => ask({ kind: 'follow', server, master, keepsClients }, timeoutMs),
    hold: (forMs, timeoutMs) => ask({ kind: 'hold', server, timeoutMs: forMs }, timeoutMs),
    resume: ({ disconnectsClients, timeoutMs }) => ask({ kind: 'resume', server, disconnectsClients }, timeoutMs),
    close: async () => {
      await Promise.all([near, ...localMonitors.values()].map((each) => each.close()));
    },
  };
}

/** The monitor on the server's host. */
interface LocalMonitor {
  ask(action: DelegatedAction): Promise<ActionResult>;
  close(): Promise<void>;
}

const LEADER = monitorId('127.0.0.1:26379');

/** It has no quorum, so it changes the server only on request. */
function startLocalMonitor(engine: Engine, server: ServerId, actionTimeoutMs: number): LocalMonitor {
  const self = monitorId(`${hostOf(server)}:26379`);
  const waiting = new Map<number, (result: ActionResult) => void>();
  let heard = { seq: 0, agoMs: 0 };
  let seq = 0;
  const host = coreHostOf(timers, (_to, message) => {
    if (message.kind === 'linkHeartbeat') heard = { seq: message.seq, agoMs: 0 };
  });
  const group = new LedGroup({
    host,
    config: smallGroup({ self, servers: [server], voters: [self, LEADER], actionTimeoutMs, actsFrom: 'own-host' }),
    unixOffsetMs: () => 0,
    record: null,
    seed: 1,
    engine,
    fencer: idleFencer(),
    lostAndFound: null,
    mover: null,
    timers,
    persist: () => Promise.resolve(),
    send: (_to, sent) => {
      const message = asReceived(sent);
      if (message.kind === 'actionResult') waiting.get(message.seq)?.(message.result);
      if (message.kind === 'actionRefused') {
        waiting.get(message.seq)?.({ isDone: false, reason: actionRefusalText(message.refusal) });
      }
    },
    link: () => undefined,
    unlink: () => undefined,
    contact: () => undefined,
    emitEvent: () => undefined,
    answer: () => undefined,
  });
  for (const part of [host, group]) part.feed({ kind: 'linked', peer: LEADER });
  return {
    ask: (action) =>
      new Promise((resolve) => {
        seq += 1;
        waiting.set(seq, resolve);
        const message = asReceived({
          kind: 'actionRequest',
          epoch: epoch(1),
          seq,
          heard,
          withinMs: actionTimeoutMs,
          action,
        });
        group.feed({ kind: 'received', from: LEADER, message });
      }),
    close: () => group.close(),
  };
}

/** The message after encoding and decoding. */
function asReceived(message: Message): Message {
  const batch = decodeBatch(Buffer.from(encodeBatch([encodeMessage('telemetry', message)])));
  const [entry] = batch.isValid ? batch.entries : [];
  if (entry?.isValid !== true || !('message' in entry)) throw new Error(`cannot be read: ${JSON.stringify(message)}`);
  return entry.message;
}
