import { expect } from 'chai';
import type { Timers } from '../../../src/platform/timers.js';
import { runSimulator } from '../../../tools/simulator/command/command.js';
import { createManualTimers } from '../../kit/manual-timers.js';

describe('npm run simulate', () => {
  it('prints the result of the seeds, and exits with 0', async () => {
    const { code, stdout, stderr } = await simulate('--seeds', '3', '--monitors', '3');
    expect([code, stderr]).to.deep.equal([0, '']);
    expect(stdout).to.match(
      /^3 seeds; \d+ failovers; 0 violations; .* seeds\/s; .* failovers\/s\n( {2}excused .*\n)*$/,
    );
  });

  it('repeats a seed and prints all its events', async () => {
    const { code, stdout, stderr } = await simulate('--seed', '3', '--trace');
    expect(code).to.equal(0);
    expect(stdout).to.match(/^1 seeds; /);
    expect(stderr).to.include('all faults end').and.to.include('votes in epoch');
  });

  it('prints the same result as JSON', async () => {
    const { stdout } = await simulate('--seeds', '2', '--json');
    const document: unknown = JSON.parse(stdout);
    expect(document).to.include({ seeds: 2, violations: 0, violation: null });
    expect(document).to.have.property('failoversPerSecond');
  });

  it('reports a violation with its seed, a replay command and the end of the trace, and exits with 1', async () => {
    const words = ['--without', 'persist-before-send', '--monitors', '3', '--from', '7'];
    const { code, stderr } = await simulate('--seeds', '2', ...words);
    expect(code).to.equal(1);
    const [head = '', repeat = '', ...trace] = stderr.trim().split('\n');
    expect(trace.pop()).to.equal('failed seeds: 7 (persist-before-send), 8 (persist-before-send)');
    expect(head).to.match(/^seed 7 violates persist-before-send: m\d: /);
    expect(repeat).to.equal(
      'reproduce with: npm run simulate -- --seed 7 --monitors 3 --without persist-before-send --trace',
    );
    expect(trace.length).to.be.within(5, 61);
  });

  it('names the failed seeds in its progress', async () => {
    let nowMs = 0;
    const timers = { ...createManualTimers(), nowMs: () => (nowMs += 5000) };
    const { stderr } = await simulateOn(timers, ['--seeds', '2', '--from', '7', '--without', 'persist-before-send']);
    expect(stderr).to.match(/^1 of 2 seeds; violations in 7\n/);
  });

  it('prints a replay command with every option that affects the simulation', async () => {
    const first = await simulate('--seed', '7', '--fence', 'filter', '--sync', '--without', 'persist-before-send');
    const args = /^reproduce with: npm run simulate -- (.*)$/m.exec(first.stderr)?.[1] ?? '';
    expect(args).to.equal('--seed 7 --sync --fence filter --without persist-before-send --trace');
    const again = await simulate(...args.split(' '));
    expect(again.stderr.split('\n')[0]).to.equal(first.stderr.split('\n')[0]);
  });

  it('counts the cases that the checkers excuse, by reason, as text and as JSON', async () => {
    const words = ['--seed', '2', '--fence', 'power', '--monitors', '3'];
    const [, total, cases] =
      /; (\d+) cases excused;[^]*\n {2}excused writes-under-lease\/watchdog-bypassed: (\d+)/.exec(
        (await simulate(...words)).stdout,
      ) ?? [];
    expect(Number(cases)).to.be.within(1, Number(total));
    const document: unknown = JSON.parse((await simulate(...words, '--json')).stdout);
    expect(document).to.have.nested.property('excused.writes-under-lease/watchdog-bypassed.cases', Number(cases));
  });

  it('explores a small world state by state @long', async () => {
    const { code, stdout } = await simulate('--exhaustive', '--budget', '5000');
    expect(code).to.equal(0);
    expect(stdout).to.match(/^host cut off, one delay: \d+ states, complete, \d+ steps deep, \d+ states\/s$/m);
  });

  it('finds a violation that the test has planted in the small world, and shows the steps that lead to it', async () => {
    const { code, stdout } = await simulate('--exhaustive', '--budget', '1200', '--without', 'group-state-on-majority');
    expect(code).to.equal(1);
    expect(stdout)
      .to.include('violates group-state-before-promotion: m6 promotes s6')
      .and.to.include('\n  m6>m7 voteRequest\n');
  });

  for (const [words, says] of [
    [['--seeds', 'many'], '--seeds must be an integer from 1 to 10000000, not "many"'],
    [['--monitors', '8'], '--monitors must be an integer from 2 to 7, not "8"'],
    [['--fence', 'none'], 'Allowed choices are filter, guard, power, off'],
    [['--groups', '2', '--fence', 'filter'], '--groups needs --fence guard'],
    [['--without', 'gravity'], 'there is no rule "gravity"'],
    [['--mixed', '--servers', '3'], '--mixed and --servers cannot be used together'],
    [['--mixed', '--members'], '--mixed and --members cannot be used together'],
    [['--exhaustive', '--seed', '4'], '--exhaustive and --seed cannot be used together'],
    [['--exhaustive', '--trace'], '--exhaustive and --trace cannot be used together'],
    [['--arbiters', '--monitors', '3', '--servers', '3'], '--arbiters needs more monitors than servers'],
  ] as const) {
    it(`refuses ${words.join(' ')}`, async () => {
      const { code, stderr } = await simulate(...words);
      expect(code).to.equal(64);
      expect(stderr).to.include(says);
    });
  }
});

/** No time passes, so no progress is printed. */
function simulate(...words: string[]): ReturnType<typeof simulateOn> {
  return simulateOn(createManualTimers(), words);
}

async function simulateOn(timers: Timers, words: string[]): Promise<{ code: number; stdout: string; stderr: string }> {
  let [stdout, stderr] = ['', ''];
  const io = {
    stdout: { write: (text: string) => (stdout += text) },
    stderr: { write: (text: string) => (stderr += text) },
    env: {},
    timers,
  };
  const code = await runSimulator(words, io);
  return { code, stdout, stderr };
}
