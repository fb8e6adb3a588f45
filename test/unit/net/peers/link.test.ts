import { Socket } from 'node:net';
import { expect } from 'chai';
import type { Message } from '../../../../sentinel/index.js';
import { PeerLink, MAX_FRAME_BYTES } from '../../../../src/net/peers/link.js';
import { encodeMessage } from '../../../../src/net/peers/message-codec.js';
import type { Wire, WireListener } from '../../../../src/net/peers/handshake/wire.js';
import { INVITE } from './arbitrary-message.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const turn = () => new Promise((resolve) => setImmediate(resolve));
const ask = (id: string): Message => ({ kind: 'request', id, change: { kind: 'failover', acceptLossBytes: 0 } });

function setUp() {
  const timers = createManualTimers();
  const seen = {
    frames: [] as Buffer[],
    messages: [] as object[],
    ends: [] as string[],
    limits: [] as string[],
    isFinished: false,
  };
  const state = { lastReadAtMs: 0, waitingBytes: 0, listener: null as WireListener | null };
  const wire: Wire = {
    listen: (listener) => void (state.listener = listener),
    startTls: () => undefined,
    send: (args) => void seen.frames.push(Buffer.from(args[1] ?? '')),
    setLimits: () => undefined,
    waitingBytes: () => state.waitingBytes,
    lastReadAtMs: () => state.lastReadAtMs,
    finish: () => void (seen.isFinished = true),
    destroy: () => undefined,
    remoteHost: '127.0.0.1',
    socket: new Socket(),
  };
  const link = new PeerLink({
    wire,
    timers,
    idleTimeoutMs: 3000,
    onMessage: (entry) => seen.messages.push(entry),
    onBadMessage: () => undefined,
    onLimit: ({ reason }) => seen.limits.push(reason),
    onEnd: (reason) => seen.ends.push(reason),
  });
  return { timers, seen, state, link };
}

describe('peers/link', () => {
  it('ends when nothing has arrived within the idle timeout and 50 ms more', () => {
    const { timers, seen } = setUp();
    timers.advance(3049);
    expect(seen.ends).to.deep.equal([]);
    timers.advance(1);
    expect(seen.ends).to.deep.equal(['no data received for 3000 ms']);
    expect(timers.waiting()).to.deep.equal([]);
  });

  it('stays open if this process was suspended and the pending data is read within the 50 ms', () => {
    const { timers, seen, state } = setUp();
    timers.advance(3000);
    state.lastReadAtMs = 3010;
    timers.advance(1000);
    expect(seen.ends).to.deep.equal([]);
    timers.advance(2060);
    expect(seen.ends).to.have.length(1);
  });

  it('keeps every frame within the size limit, and preserves the order', async () => {
    const { seen, link } = setUp();
    const ids = Array.from({ length: 50 }, (_, number) => `${number} ${'é'.repeat(30_000)}`);
    for (const id of ids) link.send(encodeMessage('g', ask(id)));
    await turn();
    expect(Math.max(...seen.frames.map((frame) => frame.length))).to.be.at.most(MAX_FRAME_BYTES);
    expect(seen.frames.length).to.be.within(3, 8);
    const sent = seen.frames.flatMap((frame) => JSON.parse(frame.toString()) as { m: { id: string } }[]);
    expect(sent.map((one) => one.m.id)).to.deep.equal(ids);
  });

  it('ends when a single message is larger than a frame', async () => {
    const { seen, link } = setUp();
    link.send(encodeMessage('g', ask('é'.repeat(MAX_FRAME_BYTES / 2))));
    await turn();
    expect(seen.ends).to.deep.equal(['a message exceeds the maximum frame size']);
    expect(seen.limits).to.deep.equal(seen.ends);
    expect(seen.frames).to.deep.equal([]);
  });

  it('ends when more than 4 MiB is queued, and sends nothing more', async () => {
    const { seen, state, link } = setUp();
    state.waitingBytes = 4 * 1_048_576 + 1;
    link.send(encodeMessage('g', INVITE));
    await turn();
    link.send(encodeMessage('g', INVITE));
    await turn();
    expect(seen.ends).to.deep.equal(['the peer is not reading']);
    expect(seen.limits).to.deep.equal(seen.ends);
    expect(seen.frames).to.have.length(1);
  });

  it('flushes queued messages when it is finished, and then calls no listener', () => {
    const { timers, seen, state, link } = setUp();
    link.send(encodeMessage('g', INVITE));
    link.finish();
    expect(seen.frames).to.have.length(1);
    expect(seen.isFinished).to.equal(true);
    timers.advance(10_000);
    state.listener?.onEnd({ kind: 'closed', text: 'closed' });
    expect(seen.ends).to.deep.equal([]);
  });
});
