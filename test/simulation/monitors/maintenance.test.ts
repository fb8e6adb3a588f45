import { expect } from 'chai';
import type { HostDocument } from '../../../src/api/host.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];

describe('the maintenance of hosts', () => {
  let site: SimulatedSite;
  before(async () => {
    site = await openSite(4);
    await site.form(HOSTS);
  });
  explainFailure(() => site);
  after(() => site.close());

  async function drained(): Promise<readonly number[]> {
    const found = await Promise.all(HOSTS.map((n) => site.cluster.get(n, '/api/v1/host') as Promise<HostDocument>));
    return HOSTS.filter((n) => found[n - 1]?.is_drained);
  }
  async function refusal(...words: string[]): Promise<string> {
    const { code, stderr } = await site.ts(2, ...words);
    expect(code, stderr).to.equal(1);
    return stderr;
  }
  const maintainedIn = (stdout: string) =>
    [...stdout.matchAll(/^Maintaining 10\.0\.0\.(\d)/gm)].map(([, n]) => Number(n));

  it('changes nothing in a dry run', async () => {
    expect(await site.run(2, 'drain', '10.0.0.1', '--dry-run')).to.equal(
      'telemetry will move to another host.\n10.0.0.1 will be drained.\nNothing was changed: this was a dry run.\n',
    );
    expect(await site.run(2, 'operation', 'list')).to.equal('There are no operations.\n');
    expect([await drained(), await site.masterOf(2)]).to.deep.equal([[], 1]);
  });

  it('refuses to drain a host that a group depends on', async () => {
    await site.host(3).stop();
    expect(await refusal('drain', '10.0.0.1')).to.match(/telemetry depends on this host[^]*E_UNSAFE[^]*NOT safe/);
    await site.host(3).start();
    await site.settle(HOSTS);
    expect([await drained(), await site.masterOf(2)]).to.deep.equal([[], 1]);
  });

  it('undoes a drain whose master cannot be moved @long', async () => {
    site.server(1).failsToHold = true;
    const stderr = await refusal('drain', '10.0.0.1');
    site.server(1).failsToHold = false;
    expect(stderr).to.include('telemetry is not drained').and.include('NOT safe to restart, and is not drained');
    await site.settle(HOSTS);
    expect([await drained(), await site.masterOf(2)]).to.deep.equal([[], 1]);
  });

  it('leaves a drain to its owner, unless it is ended by force', async () => {
    const stdout = await site.run(2, 'drain', '10.0.0.1', '--owner', 'anna', '--reason', 'new disks');
    expect(stdout).to.include('10.0.0.1 is safe to restart');
    expect([await drained(), await site.masterOf(2)]).to.deep.equal([[1], 2]);
    for (const words of ['drain 10.0.0.1', 'undrain 10.0.0.1', 'rolling restart {host}'])
      expect(await refusal(...words.split(' '))).to.match(/anna[^]*E_NOT_OWNER[^]*ts undrain 10.0.0.1 --force/);
    expect(await refusal('drain', '10.0.0.3')).to.include('E_UNSAFE');
    expect(await drained()).to.deep.equal([1]);
    await site.run(3, 'undrain', '10.0.0.1', '--force');
    expect(await drained()).to.deep.equal([]);
    expect(await site.run(2, 'history')).to.match(/requested operation \d+ \(drain 10\.0\.0\.1\): submitted/);
  });

  it('stops at the host whose command fails, and leaves it drained', async () => {
    await site.settle(HOSTS);
    const { code, stdout, stderr } = await site.ts(2, 'rolling', 'fail', '{host}');
    expect([code, maintainedIn(stdout), await drained()]).to.deep.equal([1, [1], [1]]);
    expect(stderr).to.match(/there is no program fail[^]*10\.0\.0\.1 is still drained.* --resume/);
    expect(await refusal('rolling', 'restart', '{host}')).to.include('E_NOT_OWNER');
  });

  it('resumes at that host, and takes the master last', async () => {
    const stdout = await site.run(3, 'rolling', '--resume', 'restart', '{host}');
    expect([maintainedIn(stdout), await drained()]).to.deep.equal([[1, 3, 2], []]);
    expect(stdout).to.include('All 3 hosts are done');
    expect((await site.ts(3, 'rolling', '--resume', 'restart', '{host}')).stderr).to.include(
      'no unfinished ts rolling',
    );
  });

  it('replaces a host by one that takes its rank, and has its data @long', async () => {
    await site.settle(HOSTS);
    const { order } = await site.document(2);
    const old = HOSTS.find((n) => order[1]?.startsWith(site.address(n))) ?? 0;
    const left = [...HOSTS.filter((n) => n !== old), 4];
    const write = site.cluster.servers.write(site.server((await site.masterOf(2)) ?? 0));
    site.startSpareServer(4);
    await site.startMonitor(4, [...HOSTS, 4]);
    await site.run(old, 'replace', 'host', site.address(old), '10.0.0.4');
    expect(write && site.cluster.servers.has(site.server(4), write)).to.equal(true);
    await site.settle(left);
    expect((await site.document(4)).order).to.deep.equal(
      order.with(1, order[1]!.replace(site.address(old), '10.0.0.4')),
    );
    expect((await site.configuration(4)).configuration.hosts).to.have.members(left.map((n) => `10.0.0.${n}:26379`));
  });
});
