import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { startWebMembers } from '../../kit/fleet/web-members.js';
import { Work } from '../../kit/fleet/work.js';

describe('active-active web servers next to an application group', () => {
  let fleet: Fleet;
  let work: Work;
  let ui: Awaited<ReturnType<typeof startWebMembers>>;
  let core: typeof ui;
  before(async () => {
    work = new Work((fleet = new Fleet()));
    [ui, core] = [await startWebMembers(fleet, 8080), await startWebMembers(fleet, 8000)];
    const at = (port: number) => ({ servers: fleet.addresses.map((host) => `${host}:${port}`) });
    await fleet.startMonitors([
      { name: 'ui', engine: 'http', ...at(8080), http: { min_healthy: 2 } },
      { name: 'core', engine: 'http', ...at(8000), depends_on: 'ui' },
      { name: 'jobs', engine: 'app', servers: fleet.addresses.map((host) => `${host}:9000`) },
    ]);
    for (const n of HOSTS) await fleet.run(n, 'jobs', '--', ...work.command(n));
  });
  beforeEach(async () => {
    await Promise.all([...ui, ...core].map((each) => each.restart()));
    for (const group of ['ui', 'core', 'jobs']) await fleet.settle(group);
  });
  explainFailures(() => fleet);
  after(() => fleet.close());

  const probes = (path: string) => Promise.all(HOSTS.map(async (n) => (await fleet.get(n, path)).slice(-3)));

  it('report how many more may fail, and serve load balancer checks', async () => {
    await fleet.shows(1, 'ui', /(?:\.\d active - - ok.*\n){3}\nMembers working: 3\/3. 1 more may fail/);
    writeFileSync(join(fleet.home(2), 'status-8080'), '500');
    await fleet.shows(2, 'ui', /^degraded[^]*\.6 active - - unhealthy[^]*No more may fail[^]*returned status 500/);
    expect(await probes('/readiness?group=ui')).to.deep.equal(['200', '503', '200']);
    await ui[2]?.stop(1000);
    await fleet.shows(1, 'ui', /^no-writes[^]*Members working: 1\/3. 2 must work/);
    expect((await fleet.ts(1, 'show', 'server')).code).to.equal(2);
    expect((await fleet.ts(1, 'history', '--group', 'ui')).said).to.include('returned status 500');
    rmSync(join(fleet.home(2), 'status-8080'));
  });

  it('fire no alert while healthy, and page nobody for the loss of one member', async () => {
    await fleet.alerts([]);
    expect(await fleet.get(1, '/metrics')).to.include(`server="${fleet.address(2)}:8080",role="active"} 1`);
    await core[0]?.stop(1000);
    await fleet.alerts(['QuorateServerDown']);
  });

  it('are unknown, not down, while their dependency is down', async () => {
    await core[0]?.stop(1000);
    await fleet.shows(2, 'core', /\.5 active - - down \(refused\)/);
    await ui[0]?.stop(1000);
    await fleet.shows(2, 'core', /\.5 active - - unknown[^]*it is reached through ui, which is down/);
  });

  it('let one host be drained, but no second one, also after a restart of its monitor @long', async () => {
    const host = await fleet.masterOf('jobs', 1);
    const [address, other] = [fleet.address(host), (host % 3) + 1];
    expect(await fleet.ts(other, 'drain', '--check', address)).to.deep.equal({
      code: 1,
      said: `jobs is still active on this host.\n${address} is NOT safe to restart. Run ts drain ${address} first.\n`,
    });
    expect((await fleet.ts(other, 'drain', address)).said).to.match(
      /\[3\/3\] jobs \(app\): \S+ is the master now[^]*is safe to restart/,
    );
    await fleet.order(other, 'drain', '--check', address);
    expect((await probes('/readiness?group=ui'))[host - 1]).to.equal('503');
    await fleet.monitors.get(host)?.stop(3000);
    await fleet.monitors.get(host)?.restart();
    await fleet.shows(host, 'jobs', /(?:\.\d \w+ [^\n]* ok .*\n){3}[^]*is drained for maintenance/);
    const refused = await fleet.ts(other, 'drain', fleet.address(other));
    expect(refused.said).to.include('jobs depends on this host: 1 monitor would be left to vote, and the quorum is 2');
    expect(refused.code).to.equal(1);
    await fleet.order(other, 'switchover', '--group', 'jobs');
    expect(await fleet.masterOf('jobs', other)).to.not.equal(host);
    for (const verb of ['drain', 'undrain']) {
      expect((await fleet.ts(other, verb, address, '--owner', 'bob')).said).to.match(/drained by .*E_NOT_OWNER/);
    }
    await fleet.order(other, 'undrain', address);
  });

  it('are all stopped before the first is upgraded in a full stop, which can start over @long', async () => {
    const file = join(fleet.dir, 'stopped');
    const run = (stop: string, ...more: string[]) =>
      fleet.ts(1, 'rolling', '--full-stop', stop, ...more, '--', 'sh', '-c', `echo start {host} >> ${file}`);
    const stop = `echo stop {host} >> ${file}`;
    expect((await run(stop)).said).to.include('jobs would fail over');
    await fleet.order(1, 'pause', '--for', '1h', '--reason', 'upgrade');
    expect((await run(stop, '--dry-run')).said).to.include('Nothing was changed');
    expect((await run('false')).said).to.include('repeat the command with --resume');
    expect(await probes('/readiness?group=ui')).to.deep.equal(['503', '503', '503']);
    expect((await run(stop)).said).to.include('E_NOT_OWNER');
    const resumed = (await run(stop, '--resume')).said;
    expect(resumed).to.include('All 3 hosts are done');
    const order = [...resumed.matchAll(/^Stopping ([\d.]+):/gm)].map(([, host]) => host);
    expect(order).to.have.members(fleet.addresses);
    expect(readFileSync(file, 'utf8').trim().split('\n')).to.deep.equal([
      ...order.map((host) => `stop ${host}`),
      ...order.toReversed().map((host) => `start ${host}`),
    ]);
    await fleet.order(1, 'resume');
  });

  it('are restarted host by host, with the leader last, until a command fails', async () => {
    const [file, leader] = [join(fleet.dir, 'rolled'), fleet.address(await fleet.masterOf('jobs', 1))];
    const rolled = await fleet.order(1, 'rolling', '--', 'sh', '-c', `echo {host} >> ${file}`);
    expect(rolled).to.include('All 3 hosts are done');
    expect(readFileSync(file, 'utf8').trim().split('\n')).to.deep.equal([
      ...fleet.addresses.filter((each) => each !== leader),
      leader,
    ]);
    expect(work.refused()).to.deep.equal([]);
    await fleet.settle('jobs');
    const failed = await fleet.ts(1, 'rolling', '--', 'false');
    expect(failed.said)
      .to.match(/failed: it exited with 1[^]*is still drained/)
      .and.not.include('Host 2');
    const [, stuck = ''] = /([\d.]+) is still drained/.exec(failed.said) ?? [];
    expect((await fleet.ts(1, 'undrain', stuck)).said).to.include('E_NOT_OWNER');
    expect((await fleet.ts(1, 'rolling', '--', 'true')).said).to.include('--resume');
    expect(await fleet.order(1, 'rolling', '--resume', '--', 'true')).to.include(`${stuck} is back in service`);
  });
});
