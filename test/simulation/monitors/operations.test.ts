import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { bySuite } from '../../kit/sweeps.js';
import { openSite } from '../../kit/worlds/open-site.js';

/** See test/kit/run-ts.ts for why this is no static import. */
const runOperations = async (seed: number) =>
  (await import('../../../tools/simulator/whole/operations.js')).runOperations(seed);

describe('commands that overlap each other and faults', () => {
  for (let seed = 1; seed <= bySuite({ short: 1, long: 10 }); seed++) {
    let firstTrace: readonly string[] | undefined;

    it(`leave one master, every replicated write and a cluster that recovers: seed ${seed}`, async () => {
      const { violation, succeeded, trace } = await runOperations(seed);
      firstTrace = trace;
      expect(violation, trace.slice(-60).join('\n')).to.equal(null);
      expect(succeeded).to.be.above(0);
    });

    it(`take the same course with the same seed: seed ${seed}`, async () => {
      const first = firstTrace ?? (await runOperations(seed)).trace;
      expect(first).to.have.length.above(100);
      expect((await runOperations(seed)).trace).to.deep.equal(first);
    });
  }
});

describe('the simulation of whole monitors', () => {
  let site: SimulatedSite;
  const failureOf = (work: Promise<unknown>) => work.then(() => 'no failure', String);
  beforeEach(async () => {
    site = await openSite();
    await site.form();
  });
  afterEach(() => site.close());

  it('notices a second master', async () => {
    site.server(2).promote();
    site.server(2).fence(false);
    expect(await failureOf(site.cluster.clock.sleep(1))).to.include(
      '10.0.0.1:6379 and 10.0.0.2:6379 accept writes at the same time',
    );
  });

  it('notices a dead monitor whose master outlasts the lease', async () => {
    site.host(1).kill();
    site.cluster.network.cut(1);
    await site.cluster.clock.sleep(100);
    Object.assign(site.server(1), { passesUntilMs: Number.POSITIVE_INFINITY, replicaRule: null });
    expect(await failureOf(site.cluster.clock.sleep(60_000))).to.include('at the same time');
  });

  it('refuses a command that would reach real servers', async () => {
    expect(await failureOf(site.ts(1, 'check', 'replication'))).to.include('has no model of ts check replication');
  });
});
