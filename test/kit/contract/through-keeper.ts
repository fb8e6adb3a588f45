import {
  epoch,
  hostOf,
  monitorId,
  smallGroup,
  type ActionResult,
  type AskedAction,
  type Message,
  type ServerId,
} from '../../../sentinel/index.js';
import { startGroup } from '../../../src/monitor/group.js';
import type { Engine, EngineServer } from '../../../src/engines/contract/engine.js';
import { decodeBatch, encodeBatch, encodeMessage } from '../../../src/net/peers/message-codec.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { actRefusalText } from '../../../src/texts/refusals.js';
import type { EngineFixture } from './engine-contract.js';

/**
 * The same servers, for an engine in which only the monitor on a server's own host can change it. The leader is on another
 * host, and asks the monitor beside the server. That monitor runs the real core. Each question and answer is encoded and
 * decoded as on a link.
 */
export function throughKeeper(fixture: EngineFixture): EngineFixture {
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
  const keepers = new Map<number, Keeper>();
  const ask = (action: AskedAction, limitMs: number): Promise<ActionResult> => {
    const keeper = keepers.get(limitMs) ?? startKeeper(engine, server, limitMs);
    keepers.set(limitMs, keeper);
    return keeper.ask(action);
  };
  return {
    server,
    probe: (limitMs) => near.probe(limitMs),
    pulse: (limitMs) => near.pulse(limitMs),
    fence: (options) => near.fence(options),
    dismiss: (limitMs) => near.dismiss(limitMs),
    unfence: (options) => near.unfence(options),
    onConnectionLost: (listener) => near.onConnectionLost(listener),
    onProcess: (listener) => near.onProcess(listener),
    promote: ({ limitMs, opens, isReturn = false }) => ask({ kind: 'promote', server, opens, isReturn }, limitMs),
    follow: (master, { keepsClients, limitMs }) => ask({ kind: 'follow', server, master, keepsClients }, limitMs),
    hold: (forMs, limitMs) => ask({ kind: 'hold', server, limitMs: forMs }, limitMs),
    resume: ({ dismissesClients, limitMs }) => ask({ kind: 'resume', server, dismissesClients }, limitMs),
    close: async () => {
      await Promise.all([near, ...keepers.values()].map((each) => each.close()));
    },
  };
}

/** The monitor on the server's host. */
interface Keeper {
  ask(action: AskedAction): Promise<ActionResult>;
  close(): Promise<void>;
}

const LEADER = monitorId('127.0.0.1:26379');

/** It has no quorum, so it changes the server only on request. */
function startKeeper(engine: Engine, server: ServerId, actionLimitMs: number): Keeper {
  const self = monitorId(`${hostOf(server)}:26379`);
  const waiting = new Map<number, (result: ActionResult) => void>();
  let heard = { seq: 0, agoMs: 0 };
  let seq = 0;
  const group = startGroup({
    config: smallGroup({ self, servers: [server], voters: [self, LEADER], actionLimitMs, actsFrom: 'own-host' }),
    unixOffsetMs: () => 0,
    record: null,
    seed: 1,
    engine,
    fencer: null,
    lostAndFound: null,
    mover: null,
    timers,
    persist: () => Promise.resolve(),
    send: (_to, sent) => {
      const message = asReceived(sent);
      if (message.kind === 'heartbeat') heard = { seq: message.seq, agoMs: 0 };
      if (message.kind === 'acted') waiting.get(message.seq)?.(message.result);
      if (message.kind === 'actRefused') {
        waiting.get(message.seq)?.({ isDone: false, reason: actRefusalText(message.refusal) });
      }
    },
    link: () => undefined,
    unlink: () => undefined,
    knock: () => undefined,
    announce: () => undefined,
    answer: () => undefined,
  });
  group.feed({ kind: 'linked', peer: LEADER });
  return {
    ask: (action) =>
      new Promise((resolve) => {
        seq += 1;
        waiting.set(seq, resolve);
        const message = asReceived({ kind: 'act', epoch: epoch(1), seq, heard, withinMs: actionLimitMs, action });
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
