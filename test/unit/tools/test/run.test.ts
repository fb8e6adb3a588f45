import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { exitStatus, runSuites, type Outcome } from '../../../../tools/test/run.js';
import type { Mode, Suite } from '../../../../tools/test/suites.js';

interface Plan {
  /** The suites and setup commands that fail. */
  readonly failing?: readonly string[];
  readonly interruptedIn?: string;
  readonly passedBefore?: readonly string[];
  readonly obstacle?: string;
  /** By suite. The others are commands. */
  readonly modes?: Readonly<Record<string, Mode>>;
}

describe('a run of test suites', () => {
  it('prepares the machine first and once, and then runs each suite in order', async () => {
    const { steps, recorded, outcomes } = await run({});
    expect(steps).to.deep.equal(['servers', 'build', 'format', 'process', 'lab']);
    expect(recorded).to.deep.equal(['build', 'format', 'process', 'lab']);
    expect(outcomes[0]).to.deep.equal({ name: 'build', kind: 'passed', ms: 1000 });
  });

  it('lets suites overlap only if their files run side by side in the same mode', async () => {
    const overlapsOf = async (modes: Plan['modes'] = {}) => (await run({ modes })).overlaps;
    expect(await overlapsOf({ format: 'online', process: 'isolated', lab: 'isolated' })).to.deep.equal(['process lab']);
    expect(await overlapsOf({ process: 'serial', lab: 'serial' })).to.deep.equal([]);
  });

  it('continues after a failure', async () => {
    const { kinds } = await run({ failing: ['format', 'process'] });
    expect(kinds).to.deep.equal(['passed', 'failed', 'failed', 'passed']);
  });

  it('does not run the suites that need a failed build', async () => {
    const { kinds, outcomes } = await run({ failing: ['build'] });
    expect(kinds).to.deep.equal(['failed', 'passed', 'not run', 'not run']);
    expect(outcomes[3]).to.include({ reason: 'the suite build did not pass' });
  });

  it('names a missing right before the first suite starts', async () => {
    const { steps, outcomes, recorded } = await run({ obstacle: 'run it as root' });
    expect(steps).to.deep.equal([
      'servers',
      'The suite lab will not run: run it as root',
      'build',
      'format',
      'process',
    ]);
    expect(outcomes[3]).to.deep.equal({ name: 'lab', kind: 'not run', reason: 'run it as root' });
    expect(recorded).not.to.include('lab');
  });

  it('installs nothing for a suite that lacks a right', async () => {
    expect((await run({ obstacle: 'run it as root', passedBefore: ['process'] })).steps).not.to.include('servers');
  });

  it('does not run the suites whose setup fails', async () => {
    const { kinds, outcomes } = await run({ failing: ['servers'] });
    expect(kinds).to.deep.equal(['passed', 'passed', 'not run', 'not run']);
    expect(outcomes[2]).to.include({ reason: 'servers failed' });
  });

  it('skips the suites that passed before, but builds again for the others', async () => {
    const { kinds } = await run({ passedBefore: ['build', 'format', 'process'] });
    expect(kinds).to.deep.equal(['passed', 'passed before', 'passed before', 'passed']);
  });

  it('does nothing if all suites passed before', async () => {
    expect((await run({ passedBefore: ['build', 'format', 'process', 'lab'] })).steps).to.be.empty;
  });

  it('starts and records nothing after an interruption', async () => {
    const { kinds, recorded } = await run({ interruptedIn: 'process' });
    expect(kinds).to.deep.equal(['passed', 'passed', 'interrupted', 'not run']);
    expect(recorded).to.deep.equal(['build', 'format']);
  });

  it('does not blame the machine for an interrupted setup', async () => {
    const { steps, outcomes } = await run({ interruptedIn: 'servers', failing: ['servers'] });
    expect(steps).to.deep.equal(['servers']);
    for (const outcome of outcomes) expect(outcome).to.include({ kind: 'not run', reason: 'the run was interrupted' });
  });

  for (const [what, plan, isStrict, status] of [
    ['all suites pass', {}, true, 0],
    ['suites passed before', { passedBefore: ['lab'] }, true, 0],
    ['a suite fails', { failing: ['format'] }, false, 1],
    ['a suite is not run', { obstacle: 'run it as root' }, false, 0],
    ['it is strict and a suite is not run', { obstacle: 'run it as root' }, true, 1],
    ['it is interrupted', { interruptedIn: 'servers' }, false, 130],
  ] as const) {
    it(`exits with ${status} if ${what}`, async () => {
      const { outcomes, isInterrupted } = await run(plan);
      expect(exitStatus(outcomes, { isStrict, isInterrupted })).to.equal(status);
    });
  }
});

async function run({ failing = [], interruptedIn, passedBefore = [], obstacle, modes = {} }: Plan) {
  const stop = new AbortController();
  const steps: string[] = [];
  const recorded: string[] = [];
  const overlaps: string[] = [];
  const running = new Set<string>();
  const step = async (name: string): Promise<string | null> => {
    steps.push(name);
    if (name === interruptedIn) stop.abort();
    return failing.includes(name) ? `${name} failed` : null;
  };
  const suites = [
    suite('build'),
    suite('format'),
    suite('process', { after: 'build', setup: [['servers']] }),
    suite('lab', { after: 'build', setup: [['servers']], needs: [() => obstacle ?? null] }),
  ].map((each): Suite => {
    const mode = modes[each.name];
    return mode === undefined ? each : { ...each, work: { kind: 'mocha', files: [], mode, isShort: true } };
  });
  const outcomes: readonly Outcome[] = await runSuites(suites, new Set(passedBefore), {
    setUp: ([program]) => step(program),
    start: async ({ name }) => {
      const failure = await step(name);
      overlaps.push(...[...running].map((other) => `${other} ${name}`));
      running.add(name);
      return { ended: setImmediate({ failure }).finally(() => running.delete(name)) };
    },
    record: ({ name }) => recorded.push(name),
    say: (line) => steps.push(line),
    nowMs: () => steps.length * 1000,
    stop: stop.signal,
  });
  return {
    outcomes,
    kinds: outcomes.map(({ kind }) => kind),
    steps,
    recorded,
    overlaps,
    isInterrupted: stop.signal.aborted,
  };
}

function suite(name: string, more: Partial<Suite> = {}): Suite {
  return { name, summary: '', stage: 'test', work: { kind: 'command', command: () => [name] }, ...more };
}
