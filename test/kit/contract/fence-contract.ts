// The fencing behavior that the core requires of an engine, tested against real servers.

import { expect } from 'chai';
import type { LedKind } from '../../../src/engines/contract/engine-kind.js';
import { waitOn } from '../wait-for.js';
import { useAttachedServers, answered, done, type EngineFixture } from './engine-contract.js';

const TIMEOUT_MS = 5000;

export function describeFence({ name }: LedKind, fixture: EngineFixture): void {
  const waitFor = waitOn(fixture.timers);
  describe(`the fence of engine ${name}`, () => {
    const attach = useAttachedServers(fixture);

    it('refuses writes, allows reads, is visible in a report, and ends with unfence', async () => {
      const master = await fixture.startMaster();
      const server = attach(master.id);
      await master.write('before');
      expect(answered(await server.probe(TIMEOUT_MS)).isFenced).to.equal(false);
      expect(await server.fence({ timeoutMs: TIMEOUT_MS })).to.deep.include({ isDone: true, warning: null });
      expect(await master.write('meanwhile')).to.equal(false);
      expect(await master.has('before')).to.equal(true);
      // PostgreSQL's agent confirms a fence before it has published it.
      await waitFor('the fence in a report', async () => answered(await server.probe(TIMEOUT_MS)).isFenced === true);
      done(await server.unfence({ timeoutMs: TIMEOUT_MS }));
      expect(await master.write('after')).to.equal(true);
      expect(await master.has('meanwhile')).to.equal(false);
      expect(answered(await server.probe(TIMEOUT_MS)).isFenced).to.equal(false);
    });

    it('can be requested twice, and removed twice', async () => {
      const master = await fixture.startMaster();
      const server = attach(master.id);
      for (let times = 0; times < 2; times += 1) done(await server.fence({ timeoutMs: TIMEOUT_MS }));
      for (let times = 0; times < 2; times += 1) done(await server.unfence({ timeoutMs: TIMEOUT_MS }));
      expect(await master.write('after')).to.equal(true);
    });

    it('is active before a promoted server can accept a write', async () => {
      const master = await fixture.startMaster();
      const replica = await fixture.startReplica(master);
      const toReplica = attach(replica.id);
      await waitFor('the replica is linked', async () => {
        return answered(await toReplica.probe(TIMEOUT_MS)).upstream?.isLinked === true;
      });
      done(await toReplica.promote({ timeoutMs: TIMEOUT_MS }));
      expect(answered(await toReplica.probe(TIMEOUT_MS))).to.deep.include({ role: 'master', isFenced: true });
      expect(await replica.write('early')).to.equal(false);
      done(await toReplica.unfence({ timeoutMs: TIMEOUT_MS }));
      expect(await replica.write('late')).to.equal(true);
    });

    it('distinguishes a server that hangs from one that is gone', async () => {
      const master = await fixture.startMaster();
      const server = attach(master.id);
      answered(await server.probe(TIMEOUT_MS));
      await master.kill('SIGSTOP');
      expect(await server.fence({ timeoutMs: 150 })).to.deep.include({ isDone: false, server: 'silent' });
      await master.kill('SIGKILL');
      expect(await server.fence({ timeoutMs: TIMEOUT_MS })).to.deep.include({ isDone: false, server: 'gone' });
    });

    it('gets the process that would have to be killed', async () => {
      const master = await fixture.startMaster();
      const server = attach(master.id);
      const told: number[] = [];
      server.onProcess?.((processId) => told.push(processId));
      await server.probe(TIMEOUT_MS);
      await server.probe(TIMEOUT_MS);
      expect(told).to.have.length(1);
      expect(told[0]).to.be.above(1);
    });
  });
}
