import { expect } from 'chai';
import { SingleFlightCache } from '../../../../src/net/client-limits/single-flight-cache.js';

describe('SingleFlightCache', () => {
  const setUp = () => {
    const state = { nowMs: 0, made: 0, finish: (_text: string) => undefined as void };
    const answers = new SingleFlightCache({
      load: (key) => {
        state.made += 1;
        return new Promise<string>((resolve) => {
          state.finish = (text) => resolve(`${key}: ${text}`);
        });
      },
      nowMs: () => state.nowMs,
    });
    return { state, answers };
  };

  it('shares one load among concurrent callers and caches it for ten times its duration', async () => {
    const { state, answers } = setUp();
    const asked = [answers.get('a'), answers.get('a')];
    state.nowMs = 20;
    state.finish('first');
    expect(await Promise.all(asked)).to.deep.equal(['a: first', 'a: first']);
    state.nowMs = 219;
    expect(await answers.get('a')).to.equal('a: first');
    expect(state.made).to.equal(1);
    state.nowMs = 220;
    const next = answers.get('a');
    state.finish('second');
    expect(await next).to.equal('a: second');
  });

  it('loads again after invalidation, and for a different key', async () => {
    const { state, answers } = setUp();
    const first = answers.get('a');
    state.finish('first');
    await first;
    answers.invalidate('a');
    void answers.get('a');
    void answers.get('b');
    expect(state.made).to.equal(3);
  });

  it('propagates a failure to all callers without caching it', async () => {
    let made = 0;
    const answers = new SingleFlightCache({
      load: () => Promise.reject(new Error(`${(made += 1)}`)),
      nowMs: () => made,
    });
    const messageOf = (answer: Promise<never>) => answer.catch((error: Error) => error.message);
    expect(await Promise.all([messageOf(answers.get('a')), messageOf(answers.get('a'))])).to.deep.equal(['1', '1']);
    expect(await messageOf(answers.get('a'))).to.equal('2');
  });
});
