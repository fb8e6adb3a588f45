import { expect } from 'chai';
import type { Answer } from '../../../src/texts/refusals.js';
import { waitFor } from '../../kit/wait-for.js';
import { S } from '../../kit/worlds/lab.js';
import { useMonitor } from './use-monitor.js';

describe('ts drain', () => {
  const { bed, run } = useMonitor();
  let marks: boolean[];

  beforeEach(() => {
    marks = [];
    const { host } = bed.supervisor;
    const idle = host.check();
    host.check = () => ({
      ...idle,
      groups: [{ group: 'telemetry', engine: 'redis', needs_drain: false, blocker: null }],
    });
    host.mark = async (isDrained) => void marks.push(isDrained);
  });

  function drain(...answers: Answer[]) {
    bed.supervisor.host.drain = async () => answers.shift() ?? { isDone: true, text: 'moved' };
    return run('drain', bed.address);
  }

  it('retries a switchover that a late response has undone', async () => {
    const { exitCode } = await drain({ isDone: false, code: 'E_ROLLED_BACK', text: 'too late' });
    expect([exitCode, marks]).to.deep.equal([0, [true]]);
  });

  describe('with many groups', () => {
    const names = Array.from({ length: 24 }, (_, n) => `g${n}`);
    /** The drains that the monitor has begun and not answered. */
    let running: Map<string, (answer: Answer) => void>;

    beforeEach(() => {
      const { supervisor } = bed;
      const idle = supervisor.host.check();
      running = new Map();
      supervisor.snapshots = names.flatMap((group) => supervisor.snapshots.map((each) => ({ ...each, group })));
      const groups = names.map((group) => ({ group, engine: 'redis', needs_drain: false, blocker: null }));
      supervisor.host.check = () => ({ ...idle, groups });
      supervisor.host.drain = (group) => new Promise((resolve) => void running.set(group, resolve));
    });

    const start = (...options: string[]) => run('drain', bed.address, ...options);

    it('moves 16 at a time, and prints only those that have changed', async () => {
      const draining = start();
      await waitFor('16 drains', () => running.size === 16);
      expect([...running.keys()]).to.have.members(names.slice(0, 16));
      bed.supervisor.host.drain = async () => ({ isDone: true, text: 'Nothing to do.' });
      for (const answer of running.values()) answer({ isDone: true, text: 'moved' });
      const { exitCode, stdout } = await draining;
      expect(exitCode).to.equal(0);
      expect(stdout.match(/^\[\d+\/24\] g\d+ \(redis\): moved$/gm)).to.have.length(16);
      expect(stdout).not.to.include('Nothing');
    });

    it('evens out the masters with ts rebalance --masters, and goes on after a refusal', async () => {
      const { supervisor } = bed;
      const servers = [6, 7].map((n) => ({ server: S(n), kind: 'successor', rank: n - 5 }) as const);
      supervisor.forecast = () => ({ servers, hosts: [], budget: null });
      const rebalance = (...options: string[]) => run('rebalance', '--masters', ...options);
      expect((await rebalance('--dry-run')).stdout).to.include('would be on 10.0.0.5 (8), 10.0.0.6 (8), 10.0.0.7 (8).');
      expect(supervisor.requests).to.deep.equal([]);
      supervisor.answer = { isDone: false, code: 'E_BUSY', text: 'busy' };
      const { exitCode, stdout } = await rebalance();
      expect([exitCode, supervisor.requests.length]).to.deep.equal([1, 16]);
      expect(supervisor.requests).to.deep.include({
        group: 'g0',
        change: { kind: 'order', order: [S(6), S(5), S(7)] },
      });
      expect(stdout).to.include('10.0.0.5 (24)').and.include('16 of 16 switchovers failed');
    });

    it('refuses more parallel requests than a monitor accepts', async () => {
      expect([(await start('--parallel', '33')).exitCode, marks]).to.deep.equal([64, []]);
    });
  });

  it('does not mark the host as drained if a group refuses', async () => {
    const { exitCode } = await drain({ isDone: false, code: 'E_ENGINE_OPERATION', text: 'no rights' });
    expect([exitCode, marks]).to.deep.equal([1, [true, false]]);
  });
});
