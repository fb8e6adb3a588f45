import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import type { GroupEvent } from '../../../../sentinel/index.js';
import { FailoverWait } from '../../../../src/ports/resp/failover-wait.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { S } from '../../../kit/worlds/lab.js';

const COMMON = { atUnixMs: 0, version: null, master: S(5) };
const DOWN: GroupEvent = { ...COMMON, kind: 'masterDown', server: S(5), agreeing: 2, quorum: 2 };

function afterFailure() {
  const timers = createManualTimers();
  const wait = new FailoverWait(timers);
  wait.note('g', DOWN);
  return { timers, wait };
}

function isOver(ended: Promise<void> | null): Promise<boolean | undefined> {
  return Promise.race([ended?.then(() => true), setImmediate(false)]);
}

describe('a lookup of a master that has just failed', () => {
  for (const end of [
    { ...COMMON, kind: 'masterChanged', former: S(5), master: S(6) },
    { ...COMMON, kind: 'masterUp', server: S(5) },
  ] as const) {
    it(`waits until ${end.kind}`, async () => {
      const { timers, wait } = afterFailure();
      const ended = wait.of('g');
      expect(await isOver(ended)).to.equal(false);
      wait.note('g', end);
      expect([await isOver(ended), wait.of('g'), timers.waiting()]).to.deep.equal([true, null, []]);
    });
  }

  it('waits for at most 50 ms', async () => {
    const { timers, wait } = afterFailure();
    const ended = wait.of('g');
    timers.advance(49);
    expect(await isOver(ended)).to.equal(false);
    timers.advance(1);
    expect([await isOver(ended), await isOver(wait.of('g'))]).to.deep.equal([true, false]);
  });

  it('does not wait for another group, or once the failover has taken long', () => {
    const { timers, wait } = afterFailure();
    expect(wait.of('other')).to.equal(null);
    timers.advance(500);
    expect(wait.of('g')).to.equal(null);
  });
});
