import { mock } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { expect } from 'chai';
import { every, schedule, type Schedule } from '../../../../packages/client/schedule.js';

describe('a schedule', () => {
  let unixMs: number;
  let checkpoint: string | null;
  let runs: string[];
  let notices: string[];
  beforeEach(() => {
    [unixMs, checkpoint, runs, notices] = [100_500, null, [], []];
    mock.timers.enable({ apis: ['setTimeout'] });
    mock.method(Date, 'now', () => unixMs);
  });
  afterEach(() => mock.reset());

  /** A member whose job is due every 10 s. */
  function join(name: string, token: number | null, options: Partial<Schedule> = {}) {
    const member = {
      token,
      afterWrite: (): unknown => undefined,
      readCheckpoint: () => Promise.resolve(checkpoint),
      replaceCheckpoint: async (expected: string | null, value: string) => {
        if (expected !== checkpoint) throw new Error('conflict');
        checkpoint = value;
        await member.afterWrite();
      },
    };
    const job: Schedule['job'] = (slot, given) => (runs.push(`${name}${slot / 1000}`), options.job?.(slot, given));
    schedule(member, { next: every(10_000), ...options, job, onNotice: (text) => void notices.push(text) });
    return member;
  }

  async function pass(seconds: number): Promise<void> {
    for (let step = 0; step < 4 * seconds; step += 1) {
      unixMs += 250;
      mock.timers.tick(250);
      await settle();
    }
  }

  for (const [title, outageS, expected] of [
    ['runs the slots of a failover late, in order', 20, 'a110 b120 b130 b140'],
    ['repeats nothing on a leader whose clock is behind', -10, 'a110'],
    ['skips the slots that are too late', 1000, 'a110 b1090 b1100 b1110 b1120'],
  ] as const)
    it(title, async () => {
      const [a, b] = [join('a', 1), join('b', null, { catchUpMs: 30_000 })];
      await pass(12);
      [a.token, b.token, unixMs] = [null, 2, unixMs + 1000 * outageS];
      await pass(10);
      expect(runs.join(' ')).to.equal(expected);
      expect(notices).to.have.length(outageS > 30 ? 1 : 0);
    });

  it('runs the latest slot however late it is', async () => {
    join('a', 1, { next: every(86_400_000) });
    await pass(1);
    unixMs = 10.5 * 86_400_000;
    await pass(3);
    expect(runs).to.deep.equal(['a864000']);
  });

  for (const isInterrupted of [false, true])
    it(`does not apply a new expression to the past, after ${isInterrupted ? 'an interrupted' : 'a'} run`, async () => {
      const a = join('a', 1, { job: () => (isInterrupted ? new Promise(() => undefined) : undefined) });
      await pass(17);
      a.token = null;
      join('b', 2, { next: every(4000), expression: '4s' });
      await pass(8);
      expect(runs).to.deep.equal(['a110', 'b120', 'b124']);
      expect(notices.at(-1)).to.equal('the schedule has changed, and applies from 1970-01-01T00:01:57.500Z');
    });

  for (const lateS of [60, 3600])
    it(`${lateS > 600 ? 'skips' : 'runs'} a slot of ${lateS} s ago that only the standby's expression had`, async () => {
      const [a, b] = [join('a', 1), join('b', null, { next: every(86_400_000), expression: '1d' })];
      await pass(2);
      [a.token, b.token, unixMs] = [null, 2, 86_400_000 + 1000 * lateS];
      await pass(3);
      expect(runs).to.deep.equal(lateS > 600 ? [] : ['b86400']);
    });

  for (const reruns of [false, true])
    it(`reports an interrupted run, and ${reruns ? 'repeats it if asked' : 'does not repeat it'}`, async () => {
      const [a, b] = [join('a', 1, { job: () => new Promise(() => undefined) }), join('b', null, { reruns })];
      await pass(22);
      [a.token, b.token] = [null, 2];
      await pass(3);
      expect(runs.join(' ')).to.equal(reruns ? 'a110 b110 b120' : 'a110 b120');
      expect(notices.join()).to.include('00:01:50.000Z may not have finished');
    });

  for (const fault of ['is not confirmed', 'outlasts the lease'])
    it(`holds back a run whose claim ${fault}, and starts it later`, async () => {
      const a = join('a', 1);
      await pass(2);
      a.afterWrite = () => (fault === 'is not confirmed' ? Promise.reject(new Error('no majority')) : (a.token = null));
      await pass(12);
      expect(runs).to.deep.equal([]);
      [a.token, a.afterWrite] = [2, () => undefined];
      await pass(3);
      expect(runs).to.deep.equal(['a110']);
    });

  it('does not repeat a run that fails', async () => {
    join('a', 1, { reruns: true, job: () => Promise.reject(new Error('no paper')) });
    await pass(15);
    expect([runs, notices]).to.deep.equal([['a110'], ['the run of 1970-01-01T00:01:50.000Z failed: no paper']]);
  });

  it('continues after a clock that was years ahead is corrected', async () => {
    unixMs += 1e11;
    join('a', 1);
    await pass(2);
    unixMs -= 1e11;
    await pass(10);
    expect(runs).to.deep.equal(['a110']);
    expect(notices.join()).to.include('check the clocks');
  });
});
