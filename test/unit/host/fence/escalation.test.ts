import { expect } from 'chai';
import { serverId, type ActionResult, type LastResort } from '../../../../sentinel/index.js';
import type { EngineServer, FenceResult } from '../../../../src/engines/contract/engine.js';
import { escalate, type EscalationOptions } from '../../../../src/host/fence/escalation.js';
import { done, failed, skipped, type FenceOutcome, type FenceAttempt } from '../../../../src/host/fence/method.js';
import { listLog } from '../../../kit/list-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const SERVER = serverId('10.0.0.5:6379');
const OK: ActionResult = { isDone: true, position: null };
const REFUSED: FenceResult = { isDone: true, position: { lineage: 'h', offset: 7, ancestors: [] }, warning: null };

/** The result of each fencing method of this escalation. */
interface Site {
  readonly fence: FenceResult;
  readonly dismiss?: ActionResult | 'breaks';
  readonly block?: FenceOutcome | 'never';
  readonly kill?: FenceOutcome | 'never';
  readonly suspend?: FenceOutcome;
  readonly lastResort?: LastResort;
  readonly hasPacketFilter?: boolean;
  readonly hasOtherListener?: boolean;
  readonly keepsClients?: boolean;
  readonly mayAskAgain?: boolean;
}

describe('the escalation', () => {
  let lines: string[];

  const runEscalation = async (site: Site) => {
    const { fence, dismiss = OK, block, kill, suspend, lastResort = 'kill' } = site;
    const { hasPacketFilter = true, hasOtherListener = false, keepsClients = false, mayAskAgain = false } = site;
    lines = [];
    const timers = createManualTimers();
    const reports: FenceAttempt[] = [];
    const outcome = (given: FenceOutcome | 'never' = skipped('not here')): Promise<FenceOutcome> =>
      given === 'never' ? new Promise(() => undefined) : Promise.resolve(given);
    const engineServer: Pick<EngineServer, 'server' | 'fence' | 'dismiss'> = {
      server: SERVER,
      fence: () => Promise.resolve(fence),
      dismiss: () => (dismiss === 'breaks' ? Promise.reject(new Error('defect')) : Promise.resolve(dismiss)),
    };
    const escalation: EscalationOptions = {
      engineServer: engineServer as EngineServer,
      serverProcess: {
        inspect: () => Promise.resolve({ activity: 'unknown', isDurable: false, hasOtherListener }),
        signal: async (signal) => {
          const { result, detail } = await outcome(signal === 'kill' ? kill : suspend);
          return result === 'done' ? OK : { isDone: false, reason: detail, isForbidden: result === 'skipped' };
        },
      },
      hasPacketFilter,
      portBlock: {
        block: () => outcome(block),
        renew: () => outcome(),
        unblock: () => outcome(),
        clear: () => outcome(),
        retain: () => outcome(),
        isBlocked: () => false,
        mayBeBlocked: () => false,
      },
      timers,
      log: listLog(lines),
      onFenceAttempt: (report) => reports.push(report),
      mayAskAgain: () => Promise.resolve(mayAskAgain),
    };
    const running = escalate(escalation, { askMs: 45, timeoutMs: 100, keepsClients, saveTimeoutMs: 10, lastResort });
    const nextTurn = () => new Promise<null>((resolve) => setImmediate(resolve, null));
    while ((await Promise.race([running, nextTurn()])) === null) timers.advance(1);
    const [result, tookMs] = [await running, timers.nowMs()];
    return { result, tookMs, reports, methods: reports.map((report) => `${report.method} ${report.result}`) };
  };
  const answers: FenceResult = { isDone: false, reason: 'says BUSY', server: 'answers' };
  const silent: FenceResult = { isDone: false, reason: 'is silent', server: 'silent' };

  const cases: readonly [title: string, site: Site, methods: readonly string[], isDone?: false][] = [
    ['ends when the server refuses writes', { fence: REFUSED }, ['refuse done', 'disconnect done']],
    [
      'leaves clients connected if asked to',
      { fence: REFUSED, keepsClients: true },
      ['refuse done', 'disconnect skipped'],
    ],
    [
      'ends although clients cannot be disconnected',
      { fence: REFUSED, dismiss: { isDone: false, reason: 'NOPERM' } },
      ['refuse done', 'disconnect failed'],
    ],
    ['ends if no process listens', { fence: { isDone: false, reason: 'gone', server: 'gone' } }, ['refuse done']],
    [
      'blocks a server that responds but cannot be fenced',
      { fence: answers, block: done('blocked') },
      ['refuse failed', 'disconnect done', 'block done'],
    ],
    [
      'kills a server that cannot be blocked',
      { fence: answers, kill: done('killed') },
      ['refuse failed', 'disconnect done', 'block skipped', 'kill done'],
    ],
    [
      'only blocks a hung server',
      { fence: silent, block: done('blocked'), kill: done('killed') },
      ['refuse failed', 'block done'],
    ],
    [
      'blocks a hung server after three more attempts if it may ask again',
      { fence: silent, block: done('blocked'), mayAskAgain: true },
      ['refuse failed', 'refuse failed', 'refuse failed', 'refuse failed', 'block done'],
    ],
    [
      'kills a hung server if there is no packet filter',
      { fence: silent, hasPacketFilter: false, block: done('blocked'), kill: done('killed') },
      ['refuse failed', 'kill done'],
    ],
    [
      'kills a hung server that listens on a Unix socket',
      { fence: silent, hasOtherListener: true, block: done('blocked'), kill: done('killed') },
      ['refuse failed', 'block done', 'kill done'],
    ],
    [
      'suspends a hung server that it may not kill',
      { fence: silent, lastResort: 'suspend', kill: done('killed'), suspend: done('suspended') },
      ['refuse failed', 'block skipped', 'suspend done'],
    ],
    [
      'suspends a hung server that has begun to save',
      { fence: silent, kill: skipped('is saving'), suspend: done('suspended') },
      ['refuse failed', 'block skipped', 'kill skipped', 'suspend done'],
    ],
    [
      'fails if a block is not enough, and there is no last resort',
      { fence: silent, lastResort: 'none', hasOtherListener: true, block: done('blocked'), suspend: done('suspended') },
      ['refuse failed', 'block done'],
      false,
    ],
    [
      'continues when a fencing method times out',
      { fence: answers, block: 'never', kill: done('killed') },
      ['refuse failed', 'disconnect done', 'block failed', 'kill done'],
    ],
    [
      'fails if all fencing methods fail',
      { fence: answers, block: failed('no'), kill: 'never' },
      ['refuse failed', 'disconnect done', 'block failed', 'kill failed', 'suspend skipped'],
      false,
    ],
    [
      'fails for a hung server if no other fencing method is available',
      { fence: silent },
      ['refuse failed', 'block skipped', 'kill skipped', 'suspend skipped'],
      false,
    ],
  ];
  for (const [name, site, methods, isDone = true] of cases) {
    it(name, async () => {
      const escalated = await runEscalation(site);
      expect(escalated.methods).to.deep.equal(methods);
      expect(escalated.result.isDone).to.equal(isDone);
      expect(escalated.tookMs).to.be.at.most(100);
      expect(lines).to.have.length(methods.length);
    });
  }

  it('warns if a fencing method failed, but not if clients may stay connected', async () => {
    await runEscalation({ fence: REFUSED, keepsClients: true });
    expect(lines).to.deep.equal(['info: fence', 'info: fence']);
    await runEscalation({ fence: REFUSED, dismiss: { isDone: false, reason: 'NOPERM' } });
    expect(lines).to.deep.equal(['info: fence', 'warn: fence']);
    await runEscalation({ fence: silent });
    expect(lines.filter((line) => line.startsWith('warn'))).to.have.length.above(1);
  });

  it('continues after a fencing method that throws an error', async () => {
    const { methods } = await runEscalation({ fence: answers, dismiss: 'breaks', kill: done('killed') });
    expect(methods).to.deep.equal(['refuse failed', 'disconnect failed', 'block skipped', 'kill done']);
  });

  it('reports the last position of the fenced server', async () => {
    expect((await runEscalation({ fence: REFUSED })).result).to.deep.equal({
      isDone: true,
      position: { lineage: 'h', offset: 7, ancestors: [] },
    });
  });

  it('reports the failure reason and duration of each fencing method', async () => {
    const { result, reports } = await runEscalation({ fence: answers, block: 'never' });
    expect(result.isDone).to.equal(false);
    expect('reason' in result ? result.reason : '').to.match(
      /^says BUSY; disconnect: clients were disconnected; block: timed out after \d+ ms; kill: not here; suspend: not here$/,
    );
    const block = reports.find(({ method }) => method === 'block');
    expect(block?.server).to.equal(SERVER);
    expect(block?.durationMs).to.equal(85);
  });
});
