import { expect } from 'chai';
import { Listeners, readPath } from '../../../../../src/engines/redis/audit/listeners.js';
import type { RedisLink } from '../../../../../src/engines/redis/connection/link.js';
import type { RedisReply } from '../../../../../src/engines/redis/connection/reply.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';
import { S } from '../../../../kit/worlds/lab.js';

const seenAt = (address: string): RedisReply => ({ kind: 'value', value: `id=3 laddr=${address} fd=8` });
const errorOf = (code: string): RedisReply => ({ kind: 'error', code, text: code });
const [DIRECT, PROXIED, BUSY, DENIED] = [seenAt(S(5)), seenAt('172.17.0.2:6379'), errorOf('BUSY'), errorOf('NOPERM')];

function linkWith(clientInfo: RedisReply): RedisLink {
  const call: RedisLink['call'] = async (command, _action, name) =>
    command === 'CLIENT' ? clientInfo : { kind: 'value', value: [name, name === 'port' ? '6379' : ''] };
  return { call, address: () => '10.0.0.5' } as RedisLink;
}

describe('the path to a Redis server', () => {
  for (const [what, reply, expected] of [
    ['direct if the server sees the same address', DIRECT, { kind: 'direct' }],
    ['forwarded if it sees another', PROXIED, { kind: 'forwarded', target: '172.17.0.2:6379' }],
    ['hidden if CLIENT INFO is forbidden', DENIED, { kind: 'hidden' }],
    ['unknown after a transient error', BUSY, undefined],
  ] as const) {
    it(`is ${what}`, async () => expect(await readPath(linkWith(reply), 6379)).to.deep.equal(expected));
  }

  /** What the server's report says after each probe. */
  async function watchdogAfter(...replies: RedisReply[]) {
    const timers = createManualTimers();
    const fixed = { server: S(5), isTls: false, isLocal: true, isWatchdogOff: () => false };
    const listeners = new Listeners({ ...fixed, timers, onOtherListener: () => undefined });
    const states = [];
    for (const reply of replies) {
      await listeners.read(linkWith(reply), 'run');
      states.push(listeners.watchdog);
      timers.advance(1000);
    }
    return states;
  }

  it('is no obstacle while the server is busy, and is asked for again', async () => {
    expect(await watchdogAfter(BUSY, DIRECT)).to.deep.equal([undefined, undefined]);
    expect(await watchdogAfter(BUSY, PROXIED)).to.deep.equal([undefined, 'lost']);
  });

  it('stays hidden while the server is busy', async () => {
    expect(await watchdogAfter(DENIED, BUSY, DIRECT)).to.deep.equal(['lost', 'lost', undefined]);
  });
});
