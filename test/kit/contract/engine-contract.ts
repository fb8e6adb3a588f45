// The behavior that the core requires of every led engine, tested against real servers.

import { expect } from 'chai';
import { pause, systemTimers, type Timers } from '../../../src/platform/timers.js';
import type { Engine, EngineServer } from '../../../src/engines/contract/engine.js';
import type { LedKind } from '../../../src/engines/contract/engine-kind.js';
import type { ActionResult, ProbeResult, ServerId, ServerReport } from '../../../sentinel/index.js';
import { listenAs } from '../servers/tcp-stub.js';
import { waitOn } from '../wait-for.js';

/** A real server of the engine under test. */
export interface ContractServer {
  readonly id: ServerId;
  kill(signal: NodeJS.Signals): Promise<void>;
  restart(): Promise<void>;
  /** Resolves with true if the server acknowledged the write. Waits as long as the server delays its answer. */
  write(key: string): Promise<boolean>;
  /** Whether a write has reached the server and waits for the end of a hold. */
  isWriteWaiting?(): Promise<boolean>;
  has(key: string): Promise<boolean>;
  /** What an operator does without Quorate. Required if the engine has data. */
  readonly byHand?: {
    /** Stops whatever the fixture does in a monitor's place. */
    stopMonitor(): Promise<void>;
    restart(): Promise<void>;
    promote(): Promise<void>;
  };
}

export interface EngineFixture {
  createEngine(): Engine;
  startMaster(): Promise<ContractServer>;
  startReplica(of: ContractServer): Promise<ContractServer>;
  stopAll(): Promise<void>;
  /** The clock of the servers. Default: that of the system. */
  readonly timers?: Timers;
}

const TIMEOUT_MS = 5000;
const PROMOTE = { timeoutMs: TIMEOUT_MS };

export function describeEngine({ name, hasData, heldWrites }: LedKind, fixture: EngineFixture): void {
  const { timers = systemTimers } = fixture;
  const waitFor = waitOn(timers);
  describe(`engine ${name}`, () => {
    const attach = useAttachedServers(fixture);
    const startPair = async () => {
      const master = await fixture.startMaster();
      const replica = await fixture.startReplica(master);
      const pair = { master, replica, toMaster: attach(master.id), toReplica: attach(replica.id) };
      await waitFor(
        'the replica is linked',
        async () => answered(await pair.toReplica.probe(TIMEOUT_MS)).upstream?.isLinked === true,
      );
      return pair;
    };

    describe('probe', () => {
      it('reports a master and its replicas', async () => {
        const { master, replica, toMaster } = await startPair();
        const report = answered(await toMaster.probe(TIMEOUT_MS));
        expect(report.role).to.equal('master');
        expect(report.upstream).to.equal(null);
        // Servers without data do not connect to their master.
        expect(report.replicas).to.deep.equal(hasData ? [replica.id] : []);
        expect(report.instance).to.not.equal('');
        expect(master.id).to.equal(toMaster.server);
      });

      it('reports a replica, its master, and the same lineage', async () => {
        const { master, toMaster, toReplica } = await startPair();
        const report = answered(await toReplica.probe(TIMEOUT_MS));
        expect(report.role).to.equal('replica');
        expect(report.upstream).to.deep.include({ master: master.id, isLinked: true, downMs: 0, isSyncing: false });
        expect(report.replicas).to.deep.equal([]);
        expect(report.position?.lineage).to.equal(answered(await toMaster.probe(TIMEOUT_MS)).position?.lineage);
      });

      if (hasData) {
        it('reports a replica that never synced', async () => {
          const master = await fixture.startMaster();
          await master.kill('SIGKILL');
          const replica = attach((await fixture.startReplica(master)).id);
          const report = answered(await replica.probe(TIMEOUT_MS));
          expect(report.upstream).to.deep.include({ master: master.id, isLinked: false, downMs: null });
        });
      }

      it('reports `refused` if no process listens', async () => {
        const master = await fixture.startMaster();
        await master.kill('SIGKILL');
        expect(await attach(master.id).probe(TIMEOUT_MS)).to.deep.equal({ kind: 'refused' });
      });

      it('reports `silent` for a stopped process within the timeout, and recovers when it continues', async () => {
        const master = await fixture.startMaster();
        const server = attach(master.id);
        answered(await server.probe(TIMEOUT_MS));
        await master.kill('SIGSTOP');
        const beganMs = timers.nowMs();
        const probed = server.probe(600);
        // The second timer starts after that of the probe has fired, so a stall of this process cannot expire it.
        const overdue = pause(timers, 600).then(() => pause(timers, TIMEOUT_MS - 600));
        expect(await Promise.race([probed, overdue])).to.deep.equal({ kind: 'silent' });
        expect(timers.nowMs() - beganMs).to.be.at.least(590);
        await master.kill('SIGCONT');
        answered(await server.probe(TIMEOUT_MS));
      });

      it('answers a ping with a full report until one was made, and again for a new process', async () => {
        const master = await fixture.startMaster();
        const server = attach(master.id);
        const { instance } = answered(await server.ping(TIMEOUT_MS));
        expect(await server.ping(TIMEOUT_MS)).to.deep.equal({ kind: 'alive' });
        await master.kill('SIGKILL');
        expect(await server.ping(TIMEOUT_MS)).to.deep.equal({ kind: 'refused' });
        await master.restart();
        const again = answered(await server.ping(TIMEOUT_MS));
        expect(again.instance).to.not.equal(instance);
      });

      it('reports a lost connection immediately when the process is killed', async () => {
        const master = await fixture.startMaster();
        const server = attach(master.id);
        answered(await server.probe(TIMEOUT_MS));
        const lost = new Promise<void>((resolve) => server.onConnectionLost(resolve));
        await master.kill('SIGKILL');
        await lost;
        expect(await server.probe(TIMEOUT_MS)).to.deep.equal({ kind: 'refused' });
      });

      it('reports `refused`, not `silent`, for a process that is killed during the probe', async () => {
        const master = await fixture.startMaster();
        const server = attach(master.id);
        answered(await server.probe(TIMEOUT_MS));
        await master.kill('SIGSTOP');
        const probed = server.probe(TIMEOUT_MS);
        await master.kill('SIGKILL');
        expect(await probed).to.deep.equal({ kind: 'refused' });
      });

      it('gives a restarted process another instance', async () => {
        const master = await fixture.startMaster();
        const server = attach(master.id);
        const before = answered(await server.probe(TIMEOUT_MS));
        await master.restart();
        const after = answered(await server.probe(TIMEOUT_MS));
        expect(after.instance).to.not.equal(before.instance);
      });

      it('reports a fault for a server of another kind', async () => {
        const stub = await listenAs((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
        const result = await attach(stub.id).probe(TIMEOUT_MS);
        await stub.close();
        expect(result).to.deep.include({ kind: 'faulty', fault: 'other-engine' });
      });

      it('reports `silent` when the server is closed during the probe', async () => {
        const stub = await listenAs(() => undefined);
        const server = attach(stub.id);
        const probed = server.probe(TIMEOUT_MS);
        await server.close();
        await stub.close();
        expect(await probed).to.deep.equal({ kind: 'silent' });
        expect(await server.probe(TIMEOUT_MS)).to.deep.equal({ kind: 'silent' });
      });
    });

    describe('promote', () => {
      it('makes a replica a master, and does nothing the second time', async () => {
        const { toReplica } = await startPair();
        const first = done(await toReplica.promote(PROMOTE));
        expect(answered(await toReplica.probe(TIMEOUT_MS)).role).to.equal('master');
        expect(done(await toReplica.promote(PROMOTE))?.lineage).to.equal(first?.lineage);
      });

      it('fails with a reason that names the server if no process listens', async () => {
        const { replica, toReplica } = await startPair();
        await replica.kill('SIGKILL');
        expect(notDone(await toReplica.promote(PROMOTE))).to.include(replica.id);
      });

      it('fails within its timeout when the server does not respond', async () => {
        const { replica, toReplica } = await startPair();
        await replica.kill('SIGSTOP');
        expect(notDone(await toReplica.promote({ ...PROMOTE, timeoutMs: 150 }))).to.include('150 ms');
      });
    });

    describe('follow', () => {
      it('makes a replica follow another master, and does nothing the second time', async () => {
        const { master, replica, toReplica } = await startPair();
        const other = await fixture.startMaster();
        const order = { keepsClients: false, timeoutMs: TIMEOUT_MS };
        done(await toReplica.follow(other.id, order));
        await other.write('from-the-other');
        await waitFor('the write arrives', () => replica.has('from-the-other'));
        done(await toReplica.follow(other.id, order));
        const report = answered(await toReplica.probe(TIMEOUT_MS));
        expect(report.upstream).to.deep.include({ master: other.id, isLinked: true });
        expect(await replica.has('never-written')).to.equal(false);
        expect(master.id).to.not.equal(other.id);
      });

      it('makes a master a replica', async () => {
        const first = await fixture.startMaster();
        const second = await fixture.startMaster();
        const server = attach(second.id);
        done(await server.follow(first.id, { keepsClients: false, timeoutMs: TIMEOUT_MS }));
        expect(answered(await server.probe(TIMEOUT_MS)).role).to.equal('replica');
      });
    });

    describe('hold', () => {
      it(`lets writes ${heldWrites} until resume`, async () => {
        const master = await fixture.startMaster();
        const server = attach(master.id);
        const position = done(await server.hold(TIMEOUT_MS, TIMEOUT_MS));
        const written = master.write('held');
        expect(done(await server.hold(TIMEOUT_MS, TIMEOUT_MS))?.offset).to.equal(position?.offset);
        expect(await master.has('held')).to.equal(false);
        if (heldWrites === 'fail') expect(await written).to.equal(false);
        done(await server.resume({ disconnectsClients: false, timeoutMs: TIMEOUT_MS }));
        expect(await written).to.equal(heldWrites === 'wait');
        expect(await master.has('held')).to.equal(heldWrites === 'wait');
        expect(await master.write('after')).to.equal(true);
      });

      it('ends automatically', async () => {
        const master = await fixture.startMaster();
        // A hold that is shorter than the timeout may expire before it is in effect, and then fails.
        done(await attach(master.id).hold(TIMEOUT_MS, TIMEOUT_MS));
        await pause(timers, TIMEOUT_MS);
        await waitFor('the server takes writes again', () => master.write('held'));
      });
    });

    it('allows a step-by-step switchover without losing a write', async () => {
      const { master, replica, toMaster, toReplica } = await startPair();
      await master.write('before');
      const held = done(await toMaster.hold(TIMEOUT_MS, TIMEOUT_MS));
      const waiting = master.write('waiting');
      await waitFor('the write waits', () => master.isWriteWaiting?.() ?? true);
      await waitFor('the replica holds everything', async () => {
        return (answered(await toReplica.probe(TIMEOUT_MS)).position?.offset ?? -1) >= (held?.offset ?? 0);
      });
      done(await toMaster.follow(replica.id, { keepsClients: true, timeoutMs: TIMEOUT_MS }));
      done(await toReplica.promote(PROMOTE));
      done(await toReplica.unfence({ timeoutMs: TIMEOUT_MS }));
      done(await toMaster.resume({ disconnectsClients: true, timeoutMs: TIMEOUT_MS }));
      expect(await waiting).to.equal(false);
      expect(await replica.has('before')).to.equal(true);
      expect(await replica.write('after')).to.equal(true);
      await waitFor('the former master follows', () => master.has('after'));
      expect(answered(await toMaster.probe(TIMEOUT_MS)).upstream?.master).to.equal(replica.id);
    });
  });
}

/** Returns a function that attaches to a server. After each test, the connections are closed and the servers stopped. */
export function useAttachedServers(fixture: EngineFixture): (id: ServerId) => EngineServer {
  const attached: EngineServer[] = [];
  afterEach(async () => {
    await Promise.all(attached.splice(0).map((server) => server.close()));
    await fixture.stopAll();
  });
  return (id) => {
    const server = fixture.createEngine().attach(id);
    attached.push(server);
    return server;
  };
}

/** The report in a result; fails with the result when there is none. */
export function answered(result: ProbeResult): ServerReport {
  if (result.kind !== 'answered') throw new Error(`expected an answer, got ${JSON.stringify(result)}`);
  return result;
}

export function done(result: ActionResult) {
  if (!result.isDone) throw new Error(`expected success, got: ${result.reason}`);
  return result.position;
}

export function notDone(result: ActionResult): string {
  if (result.isDone) throw new Error('expected a failure');
  return result.reason;
}
