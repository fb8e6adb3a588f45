// What `ts release` requires of an engine with data, tested against real servers.

import { expect } from 'chai';
import type { LedKind } from '../../../src/engines/contract/engine-kind.js';
import { waitOn } from '../wait-for.js';
import { done, type ContractServer, type EngineFixture } from './engine-contract.js';

const TIMEOUT_MS = 20_000;

export function describeRelease({ name }: LedKind, fixture: EngineFixture): void {
  const waitFor = waitOn(fixture.timers);
  describe(`the release of engine ${name}`, () => {
    afterEach(() => fixture.stopAll());

    async function fence({ id }: ContractServer): Promise<void> {
      const server = fixture.createEngine().attach(id);
      done(await server.fence({ timeoutMs: TIMEOUT_MS }).finally(() => void server.close()));
    }

    /** Uses a new engine each time, as a monitor does. */
    async function release({ id, byHand }: ContractServer, mayUnfence: boolean) {
      await byHand?.stopMonitor();
      const server = fixture.createEngine().attach(id);
      return server.release?.({ mayUnfence, timeoutMs: TIMEOUT_MS }).finally(() => void server.close());
    }

    it('unfences a master only if it may, and leaves it writable after a restart', async () => {
      const master = await fixture.startMaster();
      await fence(master);
      expect(await release(master, false)).to.include({ isDone: false });
      expect(await master.write('refused')).to.equal(false);
      for (const key of ['released', 'released again']) {
        expect(await release(master, true)).to.deep.equal({ isDone: true, warning: null });
        expect(await master.write(key)).to.equal(true);
      }
      await master.byHand?.restart();
      expect(await master.write('restarted')).to.equal(true);
    });

    it('unfences a master that has crashed and restarted', async () => {
      const master = await fixture.startMaster();
      await master.restart();
      await fence(master);
      await waitFor('the release', async () => (await release(master, true))?.isDone === true, 60_000);
      expect(await master.write('released')).to.equal(true);
      await master.byHand?.restart();
      expect(await master.write('restarted')).to.equal(true);
    });

    it('leaves a replica that replicates after a restart, and is writable once promoted by hand', async () => {
      const master = await fixture.startMaster();
      const replica = await fixture.startReplica(master);
      await fence(replica);
      for (const server of [replica, master]) expect(await release(server, false)).to.include({ isDone: true });
      await replica.byHand?.restart();
      expect([await replica.write('early'), await master.write('replicated')]).to.deep.equal([false, true]);
      await waitFor('the write on the replica', () => replica.has('replicated'), 60_000);
      await replica.byHand?.promote();
      expect(await replica.write('promoted')).to.equal(true);
    });
  });
}
