import { expect } from 'chai';
import type { EventDocument } from '../../../src/api/event.js';
import { AppError } from '../../../src/platform/errors.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { entry } from '../events/history/entries.js';
import { ts } from './ts-bed.js';
import { useMonitor } from './use-monitor.js';

describe('ts history --follow', () => {
  const { bed } = useMonitor();
  let events: readonly EventDocument[];

  beforeEach(() => {
    bed.supervisor.events = () => events;
  });

  /** Events with the texts `1`, `2` and so on. */
  const until = (last: number) =>
    Array.from({ length: last }, (_, place) => entry(5, place + 1, { text: `${place + 1}` }).event);

  /** Follows the log while the history grows to these numbers of events; returns the texts that were printed. */
  const follow = async (counts: readonly number[], last: string): Promise<readonly string[]> => {
    const later = counts.slice(1);
    events = until(counts[0] ?? 0);
    const after: typeof systemTimers.after = (ms, run) => {
      if (ms !== 1000) return systemTimers.after(ms, run);
      const next = later.shift();
      if (next === undefined) throw new AppError('E_TIMEOUT', 'the test is over');
      events = until(next);
      return systemTimers.after(0, run);
    };
    const asked = ['history', '--follow', '--json', '--last', last, '--monitor', bed.address];
    const { stdout } = await ts(asked, { timers: { ...systemTimers, after } });
    return stdout
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => (JSON.parse(line) as EventDocument).text);
  };

  it('prints every new event, however few old ones were requested', async () => {
    expect(await follow([5, 5, 8, 10], '1')).to.deep.equal(['5', '6', '7', '8', '9', '10']);
  });

  it('prints every event of a burst', async () => {
    expect(await follow([150, 500], '2')).to.deep.equal(
      until(500)
        .slice(148)
        .map(({ text }) => text),
    );
  });

  it('prints the first events of a group with an empty history', async () => {
    expect(await follow([0, 2], '3')).to.deep.equal(['1', '2']);
  });
});

describe('ts history --all', () => {
  const { bed, run } = useMonitor();

  it('shows milliseconds, because failover steps occur in quick succession', async () => {
    const { event } = entry(5, 1, { text: 'It happened.' });
    bed.supervisor.events = () => [{ ...event, at: '2027-01-15T08:00:00.042Z' }];
    expect((await run('history', '--all')).stdout).to.match(
      /^2027-01-1\d \d\d:\d\d:00\.042 {2}\S+ {2}It happened\.\n$/,
    );
  });

  for (const last of ['0', '1000000', '1.5', 'all']) {
    it(`and ts history refuse --last ${last}, and state the valid range`, async () => {
      for (const command of [['history', '--all'], ['history']]) {
        const { exitCode, stderr } = await run(...command, '--last', last);
        expect(exitCode).to.equal(64);
        expect(stderr).to.match(/^ts: --last must be an integer from 1 to 999999, not /);
      }
    });
  }
});
