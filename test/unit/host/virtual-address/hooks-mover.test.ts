import { setImmediate as rest } from 'node:timers/promises';
import { expect } from 'chai';
import { HooksMover } from '../../../../src/host/virtual-address/hooks-mover.js';
import type { VirtualAddressFinding, VirtualAddressMover } from '../../../../src/host/virtual-address/mover.js';
import type { RunCommand } from '../../../../src/platform/processes/run-command.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const ADDRESSES = [{ address: '10.0.0.100', prefix: 32, interfaceName: 'eth0' }];
const HOOKS = { claim: ['claim', 'a b'], release: ['release'], verify: ['verify'] };
const DONE = { isDone: true };

/** The error output of a command. Null if it succeeds. */
type Answer = string | null;
const HANGS = 'hangs';

/** `answers` has the result of each command, or a list of results. A test may change it at any time. */
function moverWith(answers: Record<string, Answer | Answer[]> = {}) {
  const timers = createManualTimers();
  const ran: string[] = [];
  const findings: VirtualAddressFinding[] = [];
  const run: RunCommand = ([name = '', ...words], _timeoutMs, signal) => {
    if (signal?.aborted === true) return Promise.resolve('broken off');
    ran.push([name, ...words].join('|'));
    const said = answers[name] ?? null;
    const answer = Array.isArray(said) ? (said.shift() ?? null) : said;
    if (answer !== HANGS) return Promise.resolve(answer);
    return new Promise((resolve) => signal?.addEventListener('abort', () => resolve('broken off')));
  };
  const onFinding = (finding: VirtualAddressFinding) => void findings.push(finding);
  const mover: VirtualAddressMover = new HooksMover({ addresses: ADDRESSES, hooks: HOOKS, run, timers, onFinding });
  const count = (name: string) => ran.filter((each) => each.startsWith(name)).length;
  /** Advances time, with all pending work done before and after. */
  const pass = async (ms: number): Promise<void> => {
    await rest();
    timers.advance(ms);
    await rest();
  };
  return { timers, pass, ran, count, answers, findings, mover };
}

describe('addresses that are moved by hooks', () => {
  it('are claimed and verified, each with address and interface as last arguments', async () => {
    const { mover, ran } = moverWith();
    expect(await mover.claim(5000, 1000)).to.deep.equal(DONE);
    expect(ran).to.deep.equal(['claim|a b|10.0.0.100/32|eth0', 'verify|10.0.0.100/32|eth0']);
    expect(await mover.claim(6000, 1000)).to.deep.equal(DONE);
    expect(ran).to.have.length(2);
  });

  it('are claimed once, even if there are several requests at the same time', async () => {
    const { mover, count } = moverWith();
    const results = await Promise.all([5000, 5100, 5200].map((untilMs) => mover.claim(untilMs, 1000)));
    expect(results).to.deep.equal([DONE, DONE, DONE]);
    expect(count('claim')).to.equal(1);
  });

  it('are not held if a hook fails; the reason is shown, and the claim is retried after a second', async () => {
    const { mover, timers, count, answers } = moverWith({ verify: 'not here' });
    const refused = { isDone: false, reason: 'verify: not here' };
    expect(await mover.claim(5000, 1000)).to.deep.equal(refused);
    expect((await mover.report())[0]).to.include({ isHere: false, heldForMs: null, problem: 'verify: not here' });
    timers.advance(999);
    expect(await mover.claim(6000, 1000)).to.deep.equal(refused);
    expect(count('claim')).to.equal(1);
    answers['verify'] = null;
    timers.advance(1);
    expect(await mover.claim(6000, 1000)).to.deep.equal(DONE);
    expect((await mover.report())[0]).to.include({ isHere: true, heldForMs: 0, problem: null });
  });

  it('are not claimed after the lease has expired', async () => {
    const { mover, ran } = moverWith();
    expect(await mover.claim(0, 1000)).to.have.property('isDone', false);
    expect(ran).to.deep.equal([]);
  });

  it('are released when the lease expires without an extension', async () => {
    const { mover, count, timers } = moverWith();
    await mover.claim(1000, 1000);
    timers.advance(500);
    await mover.claim(2000, 1000);
    timers.advance(1499);
    expect(count('release')).to.equal(0);
    timers.advance(1);
    expect(count('release')).to.equal(1);
    expect((await mover.report())[0]?.heldForMs).to.equal(null);
  });

  it('are verified every ten seconds, and claimed again if they are missing', async () => {
    const { mover, timers, count, answers, findings } = moverWith();
    await mover.claim(60_000, 1000);
    timers.advance(9999);
    await mover.claim(60_000, 1000);
    expect([count('claim'), count('verify')]).to.deep.equal([1, 1]);
    timers.advance(1);
    await mover.claim(60_000, 1000);
    expect([count('claim'), count('verify'), findings.length]).to.deep.equal([1, 2, 0]);
    timers.advance(10_000);
    answers['verify'] = 'host 6 has it';
    const claiming = mover.claim(60_000, 1000);
    await rest();
    expect(await claiming).to.have.property('isDone', false);
    answers['verify'] = null;
    timers.advance(1000);
    expect(await mover.claim(60_000, 1000)).to.deep.equal(DONE);
    expect(count('claim')).to.equal(3);
  });

  it('are reported as externally removed once they are restored', async () => {
    const { mover, timers, answers, findings } = moverWith();
    await mover.claim(60_000, 1000);
    timers.advance(10_000);
    answers['verify'] = ['host 6 has it', null];
    expect(await mover.claim(60_000, 1000)).to.deep.equal(DONE);
    expect(findings).to.deep.equal([{ kind: 'repaired', text: 'verify: host 6 has it; claimed again' }]);
  });
});

describe('addresses that are released by hooks', () => {
  it('cancel a claim in progress, and run after it', async () => {
    const { mover, ran } = moverWith({ claim: HANGS });
    const claiming = mover.claim(5000, 1000);
    const releasing = mover.release(1000);
    expect(ran).to.deep.equal(['claim|a b|10.0.0.100/32|eth0']);
    expect(await claiming).to.have.property('isDone', false);
    expect(await releasing).to.deep.equal(DONE);
    expect(ran.slice(1)).to.deep.equal(['release|10.0.0.100/32|eth0']);
    expect((await mover.report())[0]).to.include({ heldForMs: null, problem: null });
  });

  it('report the first failure, and are retried with a backoff from 1 s to 30 s until they succeed', async () => {
    const { mover, pass, count, answers } = moverWith({ release: 'over the quota' });
    expect(await mover.release(100)).to.deep.equal({ isDone: false, reason: 'release: over the quota' });
    for (const [place, waitMs] of [1000, 2000, 4000, 8000, 16_000, 30_000, 30_000].entries()) {
      await pass(waitMs - 1);
      expect(count('release')).to.equal(place + 1);
      await pass(1);
      expect(count('release')).to.equal(place + 2);
    }
    answers['release'] = null;
    await pass(30_000);
    await pass(60_000);
    expect(count('release')).to.equal(9);
    expect((await mover.report())[0]?.problem).to.equal(null);
  });

  for (const answer of ['over the quota', HANGS] as const) {
    it(`delay no caller beyond the end of the lease when the hook's result is "${answer}"`, async () => {
      const { mover, pass } = moverWith({ release: answer });
      await mover.claim(1000, 1000);
      if (answer !== HANGS) expect(await mover.release(100)).to.have.property('isDone', false);
      let result: unknown = null;
      void mover.release(100).then((value) => (result = value));
      await pass(999);
      expect(result).to.equal(null);
      await pass(1);
      expect(result).to.deep.equal(DONE);
    });
  }

  it('are cancelled by the next claim', async () => {
    const { mover, timers, pass, count } = moverWith({ release: HANGS });
    const releasing = mover.release(100);
    timers.advance(100);
    expect(await releasing).to.deep.equal(DONE);
    expect(await mover.claim(5000, 1000)).to.deep.equal(DONE);
    await pass(4000);
    expect(count('release')).to.equal(1);
  });

  it('delay closing the mover by at most three seconds', async () => {
    const { mover, pass, count } = moverWith({ release: HANGS });
    await mover.claim(60_000, 1000);
    let isClosed = false;
    void mover.close().then(() => (isClosed = true));
    await pass(2999);
    expect([count('release'), isClosed]).to.deep.equal([1, false]);
    await pass(1);
    expect(isClosed).to.equal(true);
  });

  it('need no release on close if the host holds none', async () => {
    const { mover, ran } = moverWith();
    await mover.close();
    expect(ran).to.deep.equal([]);
  });
});
