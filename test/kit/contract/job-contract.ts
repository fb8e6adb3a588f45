// What a restore and a reinit do to a Redis server. The simulator's operations rely on the model doing the same.

import { expect } from 'chai';
import { forkOf, type ServerId, type ServerReport } from '../../../sentinel/index.js';
import type { EngineServer } from '../../../src/engines/contract/engine.js';
import type { JobControl } from '../../../src/engines/contract/jobs.js';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { waitOn } from '../wait-for.js';
import { done, type EngineFixture } from './engine-contract.js';

/** Backs the server up. The result loads that backup into the same server. */
export type BackUp = (server: ServerId) => Promise<() => Promise<unknown>>;

const TIMEOUT_MS = 20_000;
export const UNCONTROLLED: JobControl = { signal: new AbortController().signal, onPercent: () => undefined };

export function describeJobs(fixture: EngineFixture, backUp: BackUp): void {
  const waitFor = waitOn(fixture.timers);
  describe('the jobs', () => {
    const attached: EngineServer[] = [];
    afterEach(async () => {
      await Promise.all(attached.splice(0).map((server) => server.close()));
      await fixture.stopAll();
    });

    function attach(id: ServerId): EngineServer {
      const server = fixture.createEngine().attach(id);
      attached.push(server);
      return server;
    }

    async function reportOf(server: EngineServer): Promise<ServerReport> {
      const result = await server.probe(TIMEOUT_MS);
      if (result.kind !== 'answered') throw new Error(`${server.server} is ${result.kind}`);
      return result;
    }

    it('load a backup into a fenced master with an unrelated lineage, and leave the replicas their data', async () => {
      const master = await fixture.startMaster();
      const replica = await fixture.startReplica(master);
      const server = attach(master.id);
      const load = await backUp(master.id);
      await master.write('later');
      await waitFor('the write on the replica', () => replica.has('later'), TIMEOUT_MS);
      const before = await reportOf(server);
      done(await server.fence({ timeoutMs: TIMEOUT_MS }));
      await load();
      const after = await reportOf(server);
      expect(after).to.include({ role: 'master', isFenced: true });
      expect(forkOf(before.position!, after.position!)).to.equal(null);
      expect([await master.has('later'), await master.write('early')]).to.deep.equal([false, false]);
      await pause(fixture.timers ?? systemTimers, 1500);
      expect(await replica.has('later')).to.equal(true);
    });

    it('reinitialize a server that has writes of its own', async () => {
      const [master, other] = [await fixture.startMaster(), await fixture.startMaster()];
      expect([await master.write('wanted'), await other.write('own')]).to.deep.equal([true, true]);
      await attach(other.id).runJob?.({ kind: 'reinit', master: master.id }, UNCONTROLLED);
      await waitFor('the copy', () => other.has('wanted'), TIMEOUT_MS);
      expect([await other.has('own'), await other.write('refused')]).to.deep.equal([false, false]);
    });
  });
}
