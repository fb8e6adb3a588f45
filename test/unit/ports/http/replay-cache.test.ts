import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import { expect } from 'chai';
import { PendingConnections, ReplayCache } from '../../../../src/ports/http/replay-cache.js';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { sendBytes } from '../../../kit/monitor/http-bed.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { useHttpBed } from './use-http-bed.js';

const PARSED = 'http.server.request.start';

describe('a repeated probe', () => {
  const bed = useHttpBed();
  let parsed = 0;
  const count = (): void => void (parsed += 1);
  const send = (text: string): Promise<string> => sendBytes(bed, [Buffer.from(text)]);

  beforeEach(() => {
    parsed = 0;
    subscribe(PARSED, count);
  });
  afterEach(() => void unsubscribe(PARSED, count));

  it('is not parsed each time, and gets a fresh response as soon as the group changes', async () => {
    const probe = 'GET /liveness HTTP/1.0\r\n\r\n';
    for (let n = 0; n < 10; n++) expect(await send(probe)).to.include('"state": "ok"');
    expect(parsed).to.be.within(1, 9);
    bed.supervisor.snapshots = [sampleSnapshot({ hasQuorum: false })];
    expect(await send(probe)).to.include('"state": "no-quorum"');
  });

  it('never gets the response to a pipelined request of another client', async () => {
    const first = 'GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n';
    await send(`${first}GET /liveness HTTP/1.0\r\n\r\n`);
    expect(await send(first))
      .to.include('"reasons"')
      .and.not.to.include('"state"');
  });
});

describe('the replay cache', () => {
  it('limits the age and number of entries, and the size of requests', () => {
    let nowMs = 0;
    const cache = new ReplayCache(() => nowMs);
    const store = (text: string) => cache.set(Buffer.from(text), { bytes: Buffer.from('ok'), isValid: () => true });
    const has = (text: string): boolean => cache.get(Buffer.from(text)) !== null;
    for (let n = 0; n < 300; n++) store(String(n));
    store('x'.repeat(2000));
    expect(['0', '299', 'x'.repeat(2000)].map(has)).to.deep.equal([false, true, false]);
    nowMs = 1000;
    expect(has('299')).to.equal(false);
  });
});

describe('new HTTP connections', () => {
  function arrive(count: number) {
    const timers = createManualTimers();
    const sockets = Array.from({ length: count }, () => new Socket());
    const admitted: (readonly [index: number, bytes: string | undefined])[] = [];
    const admit = (socket: Socket, bytes: Buffer | null) =>
      void admitted.push([sockets.indexOf(socket), bytes?.toString()]);
    const pending = new PendingConnections({ replayCache: { get: () => null }, timers, admit });
    for (const socket of sockets) pending.add(socket);
    return { timers, sockets, admitted, pending };
  }

  it('are admitted once, on their first bytes or after a short wait, unless they have closed', () => {
    const { timers, sockets, admitted } = arrive(3);
    for (const text of ['GET', ' /']) sockets[1]?.emit('data', Buffer.from(text));
    sockets[2]?.destroy();
    timers.advance(250);
    expect(admitted).to.deep.equal([
      [1, 'GET'],
      [0, undefined],
    ]);
  });

  it('cannot evade the client limits by staying silent, and are closed with the port', () => {
    const { sockets, admitted, pending } = arrive(100);
    expect(admitted).to.have.length(84);
    pending.close();
    expect(sockets.filter(({ destroyed }) => destroyed)).to.have.length(16);
  });
});
