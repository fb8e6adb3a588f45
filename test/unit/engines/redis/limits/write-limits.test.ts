import { expect } from 'chai';
import type { RedisReply } from '../../../../../src/engines/redis/connection/reply.js';
import { fenceOver, isFence, limitsIn, commandsToSet } from '../../../../../src/engines/redis/limits/write-limits.js';

describe('the limits of Redis', () => {
  const replyOf = (...value: unknown[]): RedisReply => ({ kind: 'value', value });
  const both = { min_replicas_to_write: 3, min_replicas_max_lag: 7 };

  const replies: readonly [string, RedisReply, typeof both | null][] = [
    ['with both limits', replyOf('min-replicas-to-write', '3', 'min-replicas-max-lag', '7'), both],
    ['with both limits in the other order', replyOf('min-replicas-max-lag', '7', 'min-replicas-to-write', '3'), both],
    ['with one limit', replyOf('min-replicas-max-lag', '7'), null],
    ['without a value', replyOf('min-replicas-max-lag', '7', 'min-replicas-to-write'), null],
    ['with a value that is not a number', replyOf('min-replicas-max-lag', '7', 'min-replicas-to-write', 'x'), null],
    ['of another type', { kind: 'value', value: 'OK' }, null],
    ['with an error', { kind: 'error', code: 'NOPERM', text: 'NOPERM no' }, null],
  ];
  for (const [name, reply, limits] of replies) {
    it(`are read, or reported as unknown, from a reply ${name}`, () => {
      expect(limitsIn(reply)).to.deep.equal(limits);
    });
  }

  const fences: readonly [number, number, boolean][] = [
    [1_000_000, 10, true],
    [1_000_000, 0, false],
    [999_999, 10, false],
    [0, 10, false],
    [2_147_483_647, 1, true],
  ];
  for (const [min_replicas_to_write, min_replicas_max_lag, isOne] of fences) {
    it(`are ${isOne ? 'a' : 'no'} fence with ${min_replicas_to_write} replicas within ${min_replicas_max_lag} s`, () => {
      expect(isFence({ min_replicas_to_write, min_replicas_max_lag })).to.equal(isOne);
    });
  }

  it("keep the operator's maximum lag in a fence, unless that value disables the rule", () => {
    expect(fenceOver(both)).to.deep.equal({ min_replicas_to_write: 1_000_000, min_replicas_max_lag: 7 });
    for (const limits of [null, { min_replicas_to_write: 3, min_replicas_max_lag: 0 }]) {
      expect(isFence(fenceOver(limits))).to.equal(true);
    }
  });

  it('are set one at a time, starting with the lag', () => {
    expect(commandsToSet(both)).to.deep.equal([
      ['CONFIG', 'SET', 'min-replicas-max-lag', '7'],
      ['CONFIG', 'SET', 'min-replicas-to-write', '3'],
    ]);
  });
});
