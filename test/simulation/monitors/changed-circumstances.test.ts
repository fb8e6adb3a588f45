import { expect } from 'chai';
import type { OperationDocument, OperationsDocument } from '../../../src/api/operation.js';
import { holds, type Mark } from '../../../tools/simulator/model/lineage.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const SLOT = { text: 'the slot cdc is lost', isLoss: true };

describe('an operation whose circumstances change after its plan @long', () => {
  let site: SimulatedSite;
  beforeEach(async () => {
    site = await openSite();
    await site.form();
    // A preview needs positions from after the first promotion.
    await site.cluster.clock.sleep(2000);
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  async function outcomeOf(kind: string): Promise<OperationDocument> {
    const find = async () =>
      ((await site.cluster.get(2, '/api/v1/operations')) as OperationsDocument).operations.findLast(
        (each) => each.kind === kind,
      )!;
    await site.waitFor(`the end of the ${kind}`, async () => (await find()).ended_at !== null, 120_000);
    return find();
  }
  const savedCopies = () => site.cluster.servers.backups.filter(({ backup }) => backup.type === 'saved');
  const isSaved = (write: Mark) => savedCopies().some(({ stream }) => holds(stream.lineages, stream.offset, write));
  const schedule = (inMs: number, ...successor: string[]) =>
    site.run(2, 'switchover', ...successor, '--at', new Date(site.cluster.clock.nowUnixMs() + inMs).toISOString());
  function atStep(activity: string, act: () => void): void {
    site.cluster.onLine = ({ message, fields }) => {
      if (message !== 'step' || !JSON.stringify(fields).includes(activity)) return;
      site.cluster.onLine = () => undefined;
      act();
    };
  }

  it('stops before a switchover with a loss that nobody has confirmed', async () => {
    atStep('Draining', () => (site.cluster.servers.cautions = [SLOT]));
    expect((await site.ts(2, 'rolling', 'restart', '{host}')).stderr).to.match(/the slot cdc is lost.*E_UNCONFIRMED/);
    expect(await site.masterOf(2)).to.equal(1);
    await site.run(2, 'rolling', '--resume', '--yes', 'restart', '{host}');
    expect(await site.masterOf(2)).not.to.equal(1);
  });

  it('asks before an undrain switches back', async () => {
    await site.run(2, 'config', 'set', 'rejoin', 'manual');
    site.cluster.servers.cautions = [SLOT];
    await site.run(2, 'drain', '10.0.0.1', '--yes');
    await site.cluster.clock.sleep(2000);
    expect((await site.ts(2, 'undrain', '10.0.0.1')).stderr).to.match(/the slot cdc is lost.*E_UNCONFIRMED/);
    expect(await site.masterOf(2)).not.to.equal(1);
    await site.run(2, 'undrain', '10.0.0.1', '--yes');
    expect(await site.masterOf(2)).to.equal(1);
  });

  for (const [what, words, reason] of [
    ['to a host that has been drained', ['drain', '10.0.0.3'], 'drained'],
    ['in a pause', ['pause', '--for', '1h', '--reason', 'freeze'], 'freeze'],
  ] as const) {
    it(`does not switch over ${what}`, async () => {
      await schedule(3000, '10.0.0.3');
      await site.run(2, ...words);
      expect((await outcomeOf('switchover')).error?.message).to.include(reason);
      expect(await site.masterOf(2)).to.equal(1);
    });
  }

  it('does not move the master back to the host that it was to leave', async () => {
    await schedule(5000);
    await site.run(2, 'switchover', '10.0.0.2');
    expect(await outcomeOf('switchover')).to.include({ state: 'done' });
    expect(await site.masterOf(2)).to.equal(2);
  });

  it('does not call a restore done whose master was replaced before the replicas had the data', async () => {
    await site.run(2, 'backup');
    atStep('Reinitializing', () => site.killHosts(1));
    await site.ts(2, 'restore', 'b1', '--yes', '--timeout', '60');
    expect((await outcomeOf('restore')).error?.message).to.include('has replaced 10.0.0.1:6379 as master');
  });

  it('does not make a replica with the priority 0 master to adopt its data', async () => {
    site.server(2).priority = 0;
    await site.cluster.clock.sleep(30_000);
    expect((await site.ts(2, 'adopt', '10.0.0.2', '--yes')).stderr).to.match(/its priority is 0[^]*replica-priority/);
  });

  it('does not remove a host in the guise of its replacement by a member', async () => {
    expect((await site.ts(2, 'replace', 'host', '10.0.0.3', '10.0.0.2')).stderr).to.match(
      /10\.0\.0\.2 is a member already[^]*always a master[^]*E_UNSAFE/,
    );
  });

  it('does not come back with a reset on a host that has missed its cancellation', async () => {
    await site.run(2, 'backup');
    await schedule(3_600_000);
    atStep('Trying the backup', () => site.host(1).kill());
    await site.ts(2, 'restore', 'b1', '--yes', '--timeout', '10');
    await site.waitForMaster(2, [2, 3]);
    site.killHosts(2, 3);
    await site.host(1).start();
    await site.cluster.clock.sleep(10_000);
    await site.run(1, 'reset-cluster', '--yes');
    await site.cluster.clock.sleep(10_000);
    const { operations } = (await site.cluster.get(1, '/api/v1/operations')) as OperationsDocument;
    expect(operations.map(({ state, error }) => `${state}: ${error?.message}`)).to.deep.equal(
      Array(2).fill('cancelled: cancelled by a reset of the cluster'),
    );
    expect(site.cluster.servers.write(site.server(1))?.lineage)
      .to.be.a('string')
      .and.not.include('restored');
  });

  /** Writes to every server that accepts it, for a minute. Returns the writes that the master lacks afterwards. */
  async function lostWrites(): Promise<readonly unknown[]> {
    const { clock, servers } = site.cluster;
    const marks = [];
    for (const untilMs = clock.nowMs() + 60_000; clock.nowMs() < untilMs; await clock.sleep(500))
      marks.push(...servers.all().flatMap((server) => servers.write(server) ?? []));
    const master = servers.all().find(({ isWritable }) => isWritable);
    return marks.filter((mark) => master === undefined || !servers.has(master, mark));
  }

  it('keeps a server fenced whose load outlasts a forced cancellation', async () => {
    await site.run(2, 'backup');
    atStep('Loading the data', () => (site.cluster.servers.jobPhaseMs = 20_000));
    void site.ts(2, 'restore', 'b1', '--yes');
    await site.waitFor('the load', () => site.cluster.servers.jobPhaseMs > 300);
    await site.cluster.clock.sleep(1000);
    await site.run(2, 'operation', 'cancel', '1', '--force');
    await site.cluster.clock.sleep(17_000);
    expect([(await outcomeOf('end-restore')).state, site.server(1).isWritable]).to.deep.equal(['done', false]);
    expect(await lostWrites()).to.deep.equal([]);
    await site.settle();
  });

  it('does not promote a replica whose data is about to be discarded', async () => {
    site.cluster.servers.jobPhaseMs = 10_000;
    void site.ts(2, 'reinit', '10.0.0.2', '--yes');
    await site.cluster.clock.sleep(1000);
    site.cluster.servers.kill(site.server(1));
    await site.waitForMaster(3, [2, 3]);
  });

  it('keeps its group from being removed', async () => {
    await schedule(3_600_000);
    expect((await site.ts(2, 'release', '--yes', '--force')).stderr).to.match(/E_LOCKED[^]*ts operation cancel 1/);
    await site.run(2, 'operation', 'cancel', '1');
    await site.run(2, 'release', '--yes');
  });

  it('does not switch over to a drained host that is the last resort', async () => {
    await schedule(20_000);
    await site.run(2, 'drain', '10.0.0.2');
    await site.run(2, 'config', 'set', 'never_promote', '[10.0.0.3]', '--force');
    expect((await site.ts(2, 'restart', '10.0.0.1')).stderr).to.include('10.0.0.2:6379 is on a drained host');
    expect((await outcomeOf('switchover')).error?.message).to.include('drained');
    expect(await site.masterOf(2)).to.equal(1);
  });

  it('lets the group fail over if the host of the master is lost in its restart', async () => {
    site.cluster.servers.jobPhaseMs = 3000;
    void site.ts(2, 'restart', '10.0.0.1', '--in-place', '--yes');
    await site.waitForNote(2, 'restart of the master');
    site.killHosts(1);
    await site.waitFor('a new master', () => site.server(2).isWritable || site.server(3).isWritable, 20_000);
  });

  it('names the host that is missing, and not the monitor that has answered', async () => {
    site.killHosts(3);
    expect((await site.ts(2, 'undrain', '10.0.0.3', '--force')).stderr).to.match(
      /^ts: the monitor on 10\.0\.0\.3 is unreachable[^]*ts remove host 10\.0\.0\.3/,
    );
  });

  it('is refused if no host could be drained', async () => {
    await site.run(2, 'remove', 'host', '10.0.0.3', '--force');
    await site.settle([1, 2]);
    expect((await site.ts(2, 'rolling', '--dry-run', 'restart', '{host}')).stderr).to.include('E_UNSAFE');
  });

  it('does not restart a replica that has become the master', async () => {
    site.cluster.servers.jobPhaseMs = 5000;
    const restarting = site.ts(2, 'restart', '--yes');
    await site.cluster.clock.sleep(1000);
    await site.run(1, 'switchover', '10.0.0.3');
    expect((await restarting).stderr).to.include('10.0.0.3:6379 has become the master [E_IS_MASTER]');
    expect(site.server(3).isWritable).to.equal(true);
  });

  it('asks before ts rejoin switches back', async () => {
    await site.run(2, 'config', 'set', 'rejoin', 'manual');
    site.cluster.servers.kill(site.server(1));
    await site.waitForMaster(2, [1, 2, 3]);
    site.cluster.servers.restart(site.server(1));
    await site.cluster.clock.sleep(5000);
    site.cluster.servers.cautions = [SLOT];
    expect((await site.ts(2, 'rejoin')).stderr).to.match(/the slot cdc is lost[^]*E_UNCONFIRMED/);
    await site.run(2, 'rejoin', '--yes');
    expect(await site.masterOf(2)).to.equal(1);
  });

  it('saves the data of the present master, although its coordinator has missed a failover', async () => {
    const { clock, network, servers } = site.cluster;
    await site.run(2, 'backup');
    site.server(1).fullSyncMs = 5000;
    atStep('Trying the backup', () => (network.cut(1), servers.write(site.server(1))));
    void site.ts(1, 'restore', 'b1', '--yes');
    await site.waitForMaster(2, [2, 3]);
    await site.waitFor('an open master', () => site.server(2).isWritable);
    const write = servers.write(site.server(2))!;
    await clock.sleep(5000);
    network.heal();
    // The coordinator regains the quorum before it hears from the new master.
    network.cut(1, [2]);
    atStep('Stopping the writes', () => clock.after(100, () => network.heal()));
    expect(await outcomeOf('restore')).to.include({ state: 'done' });
    expect(isSaved(write)).to.equal(true);
  });

  for (const [when, activity] of [
    ['before the restore', null],
    ['after it was chosen', 'Saving the present'],
  ] as const) {
    it(`saves the data of a replica if the master restarts empty ${when}`, async () => {
      const { clock, servers } = site.cluster;
      await site.run(2, 'backup');
      const write = servers.write(site.server(1))!;
      await site.run(2, 'pause', '--for', '1h', '--reason', 'repair');
      const restart = (): void => {
        servers.kill(site.server(1));
        site.server(1).restart('empty');
        // Redis counts the heartbeats to its replicas as writes.
        site.server(1).write(14);
      };
      if (activity === null) restart();
      else atStep(activity, restart);
      await clock.sleep(3000);
      await site.run(2, 'restore', 'b1', '--yes');
      expect(isSaved(write)).to.equal(true);
    });
  }

  it('saves only one copy if the replicas have nothing more', async () => {
    await site.run(2, 'backup');
    await site.run(2, 'restore', 'b1', '--yes');
    expect(savedCopies().map(({ of }) => of)).to.deep.equal(['10.0.0.1:6379']);
  });

  it('does not reinitialize a replica that was away while the data was saved', async () => {
    await site.run(2, 'backup');
    atStep('Saving the present', () => {
      site.host(3).suspend();
      atStep('Loading the data', () => site.host(3).resume());
    });
    expect(await site.run(2, 'restore', 'b1', '--yes')).to.match(/10\.0\.0\.3:6379 was not rebuilt.*ts reinit/);
  });

  it('ends for its client if a reset cancels it at an earlier step than the client has seen', async () => {
    site.cluster.servers.jobPhaseMs = 3000;
    atStep('Restarting 10.0.0.2', () => site.cluster.clock.after(100, () => site.host(1).kill()));
    const following = site.cluster.ts(2, ['restart', '--yes']);
    await site.waitFor('a later step', () => site.countInLog(3, '"activity":"Restarting 10.0.0.3') > 0);
    await site.cluster.clock.sleep(1000);
    site.killHosts(2, 3);
    await site.host(1).start();
    await site.cluster.clock.sleep(8000);
    await site.run(1, 'reset-cluster', '--yes');
    const isOver = await Promise.race([following.then(() => true), site.cluster.clock.sleep(10_000)]);
    expect(isOver).to.equal(true);
    expect((await following).stderr).to.include('cancelled by a reset of the cluster');
  });

  it('ends for its client if a reset gives its ID to another operation', async () => {
    site.host(3).kill();
    await site.cluster.clock.sleep(8000);
    await schedule(600_000);
    const following = site.cluster.ts(2, ['operation', 'show', '1', '--follow']);
    await site.cluster.clock.sleep(1000);
    site.killHosts(1, 2);
    await site.host(3).start();
    await site.cluster.clock.sleep(8000);
    await site.run(3, 'reset-cluster', '--yes');
    await site.cluster.clock.sleep(2000);
    await site.run(3, 'rotate', 'secret');
    const isOver = await Promise.race([following.then(() => true), site.cluster.clock.sleep(2000)]);
    expect(isOver).to.equal(true);
    expect((await following).stderr).to.match(/to another operation.*ts operation list/s);
  });
});
