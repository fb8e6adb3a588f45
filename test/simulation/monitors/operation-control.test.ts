import { expect } from 'chai';
import type { OperationDocument, OperationsDocument } from '../../../src/api/operation.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

describe('an operation', () => {
  let site: SimulatedSite;
  before(async () => {
    site = await openSite();
    await site.form();
  });
  explainFailure(() => site);
  after(() => site.close());

  const latestOn = async (n: number) =>
    ((await site.cluster.get(n, '/api/v1/operations')) as OperationsDocument).operations.at(-1)!;
  async function awaitState(n: number, state: OperationDocument['state']): Promise<OperationDocument> {
    await site.waitFor(`the state ${state}`, async () => (await latestOn(n)).state === state);
    return latestOn(n);
  }
  const master = async () => site.server((await site.masterOf(2)) ?? 0);

  /** Runs `ts` as anna on host 2, and hangs up when a monitor begins the step with this title. */
  async function hangUpAt(activity: string, words: string, act?: () => void): Promise<void> {
    const terminal = new AbortController();
    site.cluster.onLine = ({ message, fields }) => {
      if (message !== 'step' || !JSON.stringify(fields).includes(activity) || terminal.signal.aborted) return;
      terminal.abort();
      act?.();
    };
    const env = { SUDO_USER: 'anna', QUORATE_MONITOR: site.address(2) };
    const { code, stderr } = await site.cluster.ts(2, words.split(' '), env, terminal.signal);
    expect(code, stderr).to.equal(129);
  }

  it('keeps a second one out, which is told its ID and its owner', async () => {
    await hangUpAt('Draining', 'rolling restart {host}');
    await site.waitFor('the turn of the command', async () => (await latestOn(3)).command !== null);
    const { code, stderr } = await site.ts(3, 'drain', '10.0.0.1');
    expect(code).to.equal(1);
    expect(stderr)
      .to.include('operation 1 (maintain each host in turn) by anna on 10.0.0.2 is in progress [E_LOCKED]')
      .and.include('ts operation cancel 1');
  });

  it('says what stays changed when it is cancelled, and frees the lock', async () => {
    expect(await site.run(3, 'operation', 'cancel', '1', '--dry-run')).to.include('10.0.0.2 is still drained');
    expect((await latestOn(3)).state).to.equal('running');
    expect(await site.run(3, 'operation', 'cancel', '1')).to.match(
      /was cancelled\. 10\.0\.0\.2 is still drained.* ts undrain 10\.0\.0\.2 --force/,
    );
    expect((await latestOn(3)).error?.message).to.equal('cancelled by operator on 10.0.0.3');
    await site.run(3, 'undrain', '10.0.0.2', '--force');
    await site.settle();
  });

  it('completes a restore whose terminal hangs up while writes are stopped', async () => {
    await site.run(2, 'backup');
    await hangUpAt('Loading the data', 'restore b1 --yes');
    expect(site.cluster.servers.all().filter(({ isWritable }) => isWritable)).to.deep.equal([]);
    expect(await awaitState(3, 'done')).to.include({ kind: 'restore' });
    await site.settle();
    const write = site.cluster.servers.write(await master());
    expect(write?.lineage).to.include('restored');
  });

  it('needs the role admin if it has losses, even if they are confirmed', async () => {
    const key = site.host(2).writeFile('oncall', await site.run(2, 'key', 'create', 'oncall', '--role', 'operate'));
    const asOncall = ['--yes', '--key-file', key, '--config', site.host(2).writeFile('client.yaml', 'monitor: {}\n')];
    const [before, former] = [await latestOn(2), await master()];
    const host = site.address(former.n);
    site.cluster.servers.cautions = [{ text: 'the slot cdc is lost', isLoss: true }];
    for (const words of [['drain', host], ['restart'], ['switchover', '--at', '03:00'], ['switchover']]) {
      expect((await site.ts(2, ...words, ...asOncall)).stderr, words[0]).to.include('needs the role admin');
      expect((await site.ts(2, ...words)).stderr, words[0]).to.match(/the slot cdc is lost[^]*E_UNCONFIRMED/);
    }
    expect([(await latestOn(2)).id, former.isWritable]).to.deep.equal([before.id, true]);
    site.cluster.servers.cautions = [];
    for (const command of ['drain', 'undrain']) await site.run(2, command, host, ...asOncall);
  });

  it('shows its undo for as long as that waits for a host', async () => {
    await site.settle();
    await hangUpAt('Draining', 'drain 10.0.0.3', () => site.host(3).kill());
    const { id } = await latestOn(2);
    const { code, stderr } = await site.ts(2, 'operation', 'cancel', `${id}`);
    expect([code, stderr.includes('The monitors keep trying')], stderr).to.deep.equal([3, true]);
    for (const n of [1, 2]) {
      expect((await site.ts(n, 'status')).stdout.replace(/\s+/g, ' ')).to.include(
        'is undoing step 1: undraining 10.0.0.3, waiting: the monitor on 10.0.0.3 is unreachable',
      );
    }
    await site.host(3).start();
    await awaitState(2, 'cancelled');
    await site.settle();
    expect(await site.run(2, 'status')).not.to.include('undoing');
  });

  it('switches over at the scheduled time, although the monitor that accepted it has died', async () => {
    const { clock } = site.cluster;
    const former = await master();
    const [submitter = 0, successor = 0] = [1, 2, 3].filter((n) => n !== former.n);
    const at = new Date(clock.nowUnixMs() + 5000).toISOString();
    expect(await site.run(submitter, 'switchover', site.address(successor), '--at', at)).to.include('is scheduled for');
    site.host(submitter).kill();
    await clock.sleep(Date.parse(at) - clock.nowUnixMs() - 100);
    expect([(await latestOn(successor)).state, former.isWritable]).to.deep.equal(['scheduled', true]);
    await awaitState(successor, 'done');
    expect(await site.masterOf(successor)).to.equal(successor);
  });
});

describe('the client of ts rolling', () => {
  let site: SimulatedSite;
  let terminal: AbortController;
  beforeEach(async () => {
    [site, terminal] = [await openSite(), new AbortController()];
    await site.form();
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  const latest = async () =>
    ((await site.cluster.get(1, '/api/v1/operations')) as OperationsDocument).operations.at(-1);
  /** Starts a run whose command takes a minute, and resolves when the first has begun. */
  async function begin(): Promise<void> {
    void site.cluster.ts(1, 'rolling --timeout 10 restart {host} 60'.split(' '), {}, terminal.signal);
    await site.waitFor('the first command', async () => Boolean((await latest())?.command));
    await site.cluster.clock.sleep(1000);
  }

  it('keeps its turn for longer than the timeout, and a second client runs no command', async () => {
    await begin();
    const { code, stdout, stderr } = await site.ts(3, 'rolling', '--resume', 'restart', '{host}');
    expect([code, stdout.includes('Maintaining'), stderr.includes('[E_LOCKED]')]).to.deep.equal([1, false, true]);
    await site.cluster.clock.sleep(10_000);
    expect(await latest()).to.include({ state: 'running', step: 2, waiting_for: null });
  });

  it('is replaced by a second one after it has exited @long', async () => {
    await begin();
    terminal.abort();
    expect(await site.run(3, 'rolling', '--resume', 'restart', '{host}')).to.include('All 3 hosts are done');
    expect(await latest()).to.include({ id: 1, state: 'done' });
  });

  it('is missed, and then the operation ends and frees the lock', async () => {
    await begin();
    terminal.abort();
    await site.waitFor(
      'a reason',
      async () => (await latest())?.waiting_for === 'its ts rolling has stopped reporting',
    );
    const { code, stderr } = await site.ts(3, 'operation', 'show', '--follow');
    expect([code, stderr.includes('10.0.0.2 is still drained')], stderr).to.deep.equal([1, true]);
    expect(await site.run(3, 'rolling', '--resume', 'restart', '{host}')).to.include('All 3 hosts are done');
  });
});
