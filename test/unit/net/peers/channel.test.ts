import { expect } from 'chai';
import * as z from 'zod/mini';
import type { MonitorId } from '../../../../sentinel/index.js';
import { PeerChannel } from '../../../../src/net/peers/channel.js';
import type { TopicMessage } from '../../../../src/net/peers/message-codec.js';
import { AppError } from '../../../../src/platform/errors.js';
import { createManualTimers, type ManualTimers } from '../../../kit/manual-timers.js';
import { M } from '../../../kit/worlds/lab.js';

const [A, B, STRANGER] = [M(5), M(6), M(9)];
const DOUBLE = { name: 'double', request: z.number(), reply: z.number(), timeoutMs: 1000 };

describe('the channel between monitors', () => {
  let timers: ManualTimers;
  let channels: Map<MonitorId, PeerChannel>;
  let sent: TopicMessage[];
  let network: 'up' | 'dropping' | 'down';

  beforeEach(() => {
    [timers, sent, network] = [createManualTimers(), [], 'up'];
    channels = new Map([A, B, STRANGER].map((self) => [self, open(self)]));
  });

  function open(self: MonitorId): PeerChannel {
    const send = (to: MonitorId | 'all', message: TopicMessage): void => {
      sent.push(message);
      for (const [peer, channel] of network === 'up' ? channels : [])
        if (peer !== self && (to === 'all' || to === peer)) channel.receive(self, structuredClone(message));
    };
    return new PeerChannel({
      self,
      send,
      isLinked: () => network !== 'down',
      isHost: (peer) => peer !== STRANGER,
      timers,
    });
  }
  const on = (host: MonitorId) => channels.get(host)!;

  describe('carries a call, which', () => {
    const serve = (host: MonitorId, handle = (n: number) => 2 * n) => on(host).serve(DOUBLE, handle);
    const codeOf = (call: Promise<unknown>) => call.catch((error: AppError) => error.code);

    it('is answered by the host that it names, and by this host without a message', async () => {
      const call = serve(A, (n) => -n);
      serve(B);
      expect([await call(A, 1), sent]).to.deep.equal([-1, []]);
      expect(await Promise.all([call(B, 1), call(B, 2)])).to.deep.equal([2, 4]);
      expect(timers.waiting()).to.deep.equal([]);
    });

    for (const [thrown, expected] of [
      [new AppError('E_BUSY', 'busy', { hint: 'Wait.' }), { code: 'E_BUSY', message: 'busy', hint: 'Wait.' }],
      [new Error('a bug'), { code: 'E_INTERNAL', message: 'a bug', hint: '' }],
    ] as const) {
      it(`fails with ${expected.code} if its handler throws "${thrown.message}"`, async () => {
        serve(B, () => {
          throw thrown;
        });
        const error = await serve(A)(B, 1).catch((caught: unknown) => caught);
        expect(error).to.be.instanceOf(AppError).and.include(expected);
      });
    }

    it('fails if it is not served yet, or if the request or the reply is invalid', async () => {
      const call = serve(A);
      expect(await codeOf(call(B, 1))).to.equal('E_STARTING');
      on(B).serve({ ...DOUBLE, request: z.string() }, () => 0);
      expect(await codeOf(call(B, 1))).to.equal('E_INTERNAL');
      on(B).serve({ ...DOUBLE, reply: z.string() }, String);
      expect(await codeOf(call(B, 1))).to.equal('E_BAD_ANSWER');
    });

    it('is refused to a peer that is not a host, unless the procedure is open', async () => {
      serve(B);
      expect(await codeOf(serve(STRANGER)(B, 1))).to.equal('E_NOT_MEMBER');
      on(B).serve({ ...DOUBLE, isOpen: true }, (n) => n);
      expect(await serve(STRANGER)(B, 1)).to.equal(1);
    });

    for (const [what, state, happen] of [
      ['there is no link', 'down', () => undefined],
      ['the link is lost', 'dropping', () => on(A).noteLink(B, false)],
      ['its time is over', 'dropping', () => timers.advance(1000)],
    ] as const) {
      it(`fails when ${what}, and is not sent again`, async () => {
        network = state;
        const outcome = codeOf(serve(A)(B, 1));
        happen();
        expect(await outcome).to.equal('E_UNREACHABLE');
        sent = [];
        on(A).noteLink(B, true);
        expect(sent).to.deep.equal([]);
      });
    }

    it('is sent again when its link is replaced, whatever other peers do meanwhile', async () => {
      serve(B);
      network = 'dropping';
      const reply = serve(A)(B, 1);
      on(A).noteLink(STRANGER, false);
      on(A).receive(STRANGER, { ...sent[0]!, topic: 'reply', body: { id: 1, reply: 666 } });
      network = 'up';
      on(A).noteLink(B, true);
      expect(await reply).to.equal(2);
    });
  });

  describe('carries reports, which', () => {
    const reportsOf = (host: MonitorId, forgetsOnLink = false) =>
      on(host).reports('load', z.number(), { forgetsOnLink });

    it('are kept by host and group, and are sent only when they change', () => {
      const [a, b, heard] = [reportsOf(A), reportsOf(B), [] as number[]];
      const stop = b.listen((_host, report) => heard.push(report));
      expect([a.publish(1), a.publish(1), a.publish(2, 'billing'), b.publish(3)]).to.deep.equal([
        true,
        false,
        true,
        true,
      ]);
      stop();
      a.publish(4);
      expect([heard, sent.length, b.of(A, 'billing')]).to.deep.equal([[1, 2, 3], 4, 2]);
      expect(Object.fromEntries(b.byHost())).to.deep.equal({ [A]: 4, [B]: 3 });
    });

    it('are sent again on a new link', () => {
      const [a, b] = [reportsOf(A), reportsOf(B)];
      network = 'down';
      a.publish(1);
      a.publish(2, 'billing');
      network = 'up';
      on(A).noteLink(B, true);
      expect([b.of(A), b.of(A, 'billing')]).to.deep.equal([1, 2]);
    });

    for (const forgetsOnLink of [false, true]) {
      it(`outlast their link, and a new link ${forgetsOnLink ? 'may discard' : 'keeps'} them`, () => {
        const b = reportsOf(B, forgetsOnLink);
        reportsOf(A).publish(1);
        on(B).noteLink(A, false);
        expect(b.of(A)).to.equal(1);
        on(B).noteLink(A, true);
        expect(b.of(A)).to.equal(forgetsOnLink ? undefined : 1);
      });
    }

    it('are dropped if they are invalid, or of an unknown topic', () => {
      const b = reportsOf(B);
      for (const topic of ['load', 'other', 'call', 'reply']) on(B).receive(A, { group: 'billing', topic, body: 'x' });
      expect([b.allOf(A).size, sent]).to.deep.equal([0, []]);
    });
  });
});
