import { expect } from 'chai';
import type { RedisLink } from '../../../../../src/engines/redis/connection/link.js';
import { createPriorityReader } from '../../../../../src/engines/redis/session/priority.js';
import type { RedisReply } from '../../../../../src/engines/redis/connection/reply.js';

describe('priority of a Redis master', () => {
  const read = async (replies: readonly RedisReply[], timesMs: readonly number[]) => {
    let asked = 0;
    let nowMs = 0;
    const link: RedisLink = {
      connected: Promise.resolve(null),
      address: () => null,
      gone: Promise.resolve(),
      drop: () => undefined,
      call: () => Promise.resolve(replies[asked++] ?? refused),
      ping: () => Promise.resolve(refused),
    };
    const reader = createPriorityReader(link, { nowMs: () => nowMs, after: () => () => undefined });
    const priorities: number[] = [];
    for (const timeMs of timesMs) {
      nowMs = timeMs;
      priorities.push(await reader());
    }
    return priorities;
  };
  const refused: RedisReply = { kind: 'error', code: 'NOPERM', text: 'NOPERM no' };
  const setting = (value: unknown): RedisReply => ({ kind: 'value', value });

  it('is read again after ten seconds', async () => {
    const replies = [setting(['replica-priority', '1']), setting(['replica-priority', '2'])];
    expect(await read(replies, [0, 9_999, 10_000, 10_001])).to.deep.equal([1, 1, 2, 2]);
  });

  it('is always the default if reading it is forbidden', async () => {
    expect(await read([refused, setting(['replica-priority', '1'])], [0, 50_000])).to.deep.equal([100, 100]);
  });

  for (const value of [[], ['replica-priority', 'x'], ['replica-priority'], 'text', null]) {
    it(`is the default for the reply ${JSON.stringify(value)}`, async () => {
      expect(await read([setting(value)], [0])).to.deep.equal([100]);
    });
  }
});
