import { expect } from 'chai';
import { explainFailures, Fleet } from '../../kit/fleet/fleet.js';
import { Work } from '../../kit/fleet/work.js';
import { waitFor } from '../../kit/wait-for.js';

const GROUP = 'appliance';
const DELAY_MS = 4000;

describe('the profile of a master, a slave and an arbitrator', () => {
  let fleet: Fleet;
  let work: Work;
  beforeEach(() => void (work = new Work((fleet = new Fleet()))));
  explainFailures(() => fleet);
  afterEach(() => fleet.close());

  async function start(hosts: readonly number[], delayMs = DELAY_MS) {
    await fleet.startMonitors(
      fleet
        .profile('arbitrator')
        .filter(({ name }) => name === GROUP)
        .map((group) => ({ ...group, down_after: '1s', lease: '1s', confirm_delay: `${delayMs}ms` })),
      hosts,
    );
    // The monitors wait for the first server.
    const slave = await fleet.run(2, GROUP, '--', ...work.command(2));
    await fleet.shows(2, GROUP, /\.6 .*claims master[^]*Waiting for/);
    const master = await fleet.run(1, GROUP, '--', ...work.command(1));
    expect((await work.after(0)).host).to.equal(fleet.address(1));
    await fleet.settle(GROUP);
    return { master, slave };
  }
  const lastToken = (): number => work.pieces().at(-1)?.token ?? 0;

  it('takes over after the delay, and keeps the master FAILED until ts rejoin', async () => {
    const { master } = await start([1, 2, 3]);
    const killedMs = Date.now();
    master.kill('SIGKILL');
    const next = await work.after(lastToken());
    expect(next.atUnixMs - killedMs).to.be.at.least(DELAY_MS);
    await fleet.monitors.get(1)?.stop(3000);
    await Promise.all([fleet.monitors.get(1)?.restart(), master.restart()]);
    for (const n of [1, 3])
      await fleet.shows(n, GROUP, /\.5 slave \.6 - FAILED.*\n\.6 master \.6 \.5 TAKEOVER[^]*then run: ts rejoin/);
    for (const word of ['FAILED', 'TAKEOVER']) {
      const isRed = async () =>
        (await fleet.ts(3, 'show', 'server', '--color', 'always')).said.includes(`\u001b[31m${word}`);
      await waitFor(`${word} in red`, isRed);
    }
    await fleet.order(3, 'rejoin');
    expect(await fleet.settle(GROUP)).to.equal(1);
    expect(work.refused()).to.deep.equal([]);
  });

  it('lets ts rejoin restore the role when the slave is lost, too', async () => {
    const { master, slave } = await start([1, 2, 3], 100);
    master.kill('SIGKILL');
    await work.after(lastToken());
    await master.restart();
    await slave.stop(3000);
    await fleet.shows(3, GROUP, /^no-master[^]*it failed as master and is waiting for ts rejoin/);
    const token = lastToken();
    await fleet.order(3, 'rejoin');
    expect((await work.after(token)).host).to.equal(fleet.address(1));
  });

  it('does not treat the restart of a drained host as a failure, and restores its role', async () => {
    const { master } = await start([1, 2, 3]);
    await fleet.order(3, 'failover');
    await fleet.order(3, 'drain', fleet.address(1));
    await fleet.monitors.get(1)?.stop(3000);
    await fleet.monitors.get(1)?.restart();
    await master.stop(3000);
    await master.restart();
    await fleet.shows(1, GROUP, /\.5 slave \.6 - ACTIVE/);
    await fleet.order(3, 'undrain', fleet.address(1));
    expect(await fleet.settle(GROUP)).to.equal(1);
  });

  it('lets the slave of two hosts without an arbitrator stay INACTIVE', async () => {
    const { master } = await start([1, 2], 100);
    for (const each of [master, fleet.monitors.get(1)]) each?.kill('SIGKILL');
    await fleet.shows(2, GROUP, /^no-quorum[^]*\.6 slave \.5 - INACTIVE/);
    expect((await fleet.ts(2, 'failover')).code).to.equal(2);
    expect((await fleet.ts(2, 'show', 'server', '--color', 'always')).said).to.include('\u001b[90mINACTIVE');
    expect(work.pieces().filter(({ host }) => host !== fleet.address(1))).to.deep.equal([]);
  });
});
