import { expect } from 'chai';
import { parse, stringify } from 'yaml';
import type { DebianHost } from './debian-host.js';
import type { InstallSite } from './site.js';
import { VOLUME_GUIDE, nfsHas, nfsWrite, openVolumeSite } from './volume-site.js';

const VOLUME = '/usr/lib/quorate/conf/shared-volume/volume';
const DATA = '/srv/volume/data';
const DIVERGED = 'find /srv/volume/diverged -type f -printf "%f\\n"';
const EXPORTS = 'systemctl is-active volume-export';

describe('the shared volume between stock hosts, set up as its guide says', () => {
  let site: InstallSite;
  let master: DebianHost;
  let replica: DebianHost;
  let client: DebianHost;

  before(async function () {
    this.timeout(1_200_000);
    site = await openVolumeSite(5);
    [master, replica, client] = [site.host('10.0.0.7'), site.host('10.0.0.8'), site.host('10.0.0.9')];
    const hosts = [master, replica, client];
    const edit = (text: string): string => {
      const { monitor, groups } = parse(text);
      return stringify({
        monitor: { ...monitor, peers: hosts.map(({ address }) => address) },
        groups: groups.filter(({ name }: { name: string }) => name === 'volume'),
      });
    };
    await site.applyProfile('database-and-volume', { hosts, edit });
    await master.run(`mkdir -p ${DATA}; printf first > ${DATA}/first`);
    await site.follow(VOLUME_GUIDE);
  });
  after(() => site?.close());
  beforeEach(() => settle());

  const shows = (host: DebianHost, row: string) => client.until(`ts show server | grep -E '^${host.address} +${row}'`);

  /** After a failed master has recovered, either host may be the master. */
  async function settle(): Promise<void> {
    await client.until(`ts show server; ${nfsHas('first')}`);
    if ((await master.attempt(EXPORTS)).code !== 0) [master, replica] = [replica, master];
    await replica.until(`${VOLUME} check | grep '"linked": true'`);
  }

  async function awaitTakeover(): Promise<void> {
    [master, replica] = [replica, master];
    await master.until(EXPORTS);
    await client.until(nfsHas('first'));
  }

  it('passes ts check access at its address, but not at that of the replica', async () => {
    await client.until('ts check access 10.0.0.101');
    expect((await client.attempt(`ts check access ${replica.address}`)).output).to.include('FAIL');
  });

  it('loses no acknowledged file in a switchover, nor a change that keeps size and time', async () => {
    await master.run(`printf stale > ${DATA}/fresh; touch -d 2020-01-01 ${DATA}/fresh`);
    await replica.until(`stat -c %y ${DATA}/fresh | grep ^2020`);
    await master.run(`cd /srv/volume; printf fresh > fresh; touch -d 2020-01-01 fresh; mv fresh data`);
    const writer = client.run(`until [ -e stop ]; do
      n=$((n + 1)); if ${nfsWrite('file-$n')}; then echo file-$n >> acknowledged; fi; sleep 0.1
    done`);
    await client.until(`test -s acknowledged; ts switchover ${replica.address}`);
    await awaitTakeover();
    await client.run('touch stop');
    await writer;
    await client.run(`for name in fresh $(cat acknowledged); do echo $name; ${nfsHas('$name')}; done`);
    await settle();
    expect(await replica.run(DIVERGED)).to.equal('');
    expect((await client.attempt(nfsWrite('refused', replica.address))).code).to.not.equal(0);
  });

  it('fences a partitioned master, and keeps the files that only it has', async () => {
    await master.run('systemctl stop rsync');
    await client.run(nfsWrite('unreplicated'));
    site.partition([master], [replica, client]);
    await awaitTakeover();
    expect(await replica.run('ss -Hltn sport = 2049; systemctl start rsync')).to.equal('');
    site.heal();
    await settle();
    expect(await replica.run(DIVERGED)).to.equal('unreplicated\n');
    expect(await replica.run(`ls ${DATA}`)).to.equal(await master.run(`ls ${DATA}`));
  });

  it('switches over with a file that is larger than max_lag', async () => {
    const sum = await master.run(`head -c 200M /dev/urandom | tee ${DATA}/large | cksum`);
    await client.until(`ts switchover ${replica.address}`);
    await awaitTakeover();
    expect(await master.run(`cksum < ${DATA}/large; rm ${DATA}/large`)).to.equal(sum);
  });

  it('fences and promotes a copy whose disk is full', async () => {
    const fill = `cat /dev/zero >> ${DATA}/filler || true`;
    await replica.run(`unshare --mount bash -ec '
      mount -t tmpfs -o size=1M full /srv/volume; ${VOLUME} create
      sed -i s/sealed/open/ /srv/volume/state; ${fill}; ${VOLUME} fence
      rm ${DATA}/filler; sed -i s/^-/other:2049/ /srv/volume/state; ${fill}; ${VOLUME} promote
      grep "^- .* 1 sealed " /srv/volume/state'`);
  });

  it('replicates a deletion without keeping the file', async () => {
    await master.run(`rm ${DATA}/hello`);
    await replica.until(`test ! -e ${DATA}/hello`);
    expect(await replica.run(DIVERGED)).to.not.include('hello');
  });

  it('never promotes an emptied replica, even by force', async () => {
    await master.run('systemctl stop rsync');
    await replica.run(`rm ${DATA}/*`);
    await shows(replica, 'replica .* syncing');
    await client.until('ts status | grep "^volume .* degraded"');
    await master.powerOff();
    await client.until('ts history --json | grep no-successor');
    expect((await client.attempt(`ts failover ${replica.address} --force --yes`)).code).to.not.equal(0);
    expect((await replica.attempt(`${VOLUME} promote`)).output).to.include('is not a complete copy');
    expect(await replica.run(`${VOLUME} check`)).to.include('"role": "replica", "writable": false');
    await master.powerOn();
    await replica.until(`grep first ${DATA}/first`);
  });

  it('replaces a master whose directory is swapped for an empty one, and fills that again', async () => {
    const files = await master.run(`ls ${DATA}; mv ${DATA} ${DATA}.former; mkdir ${DATA}`);
    await awaitTakeover();
    expect(await master.run(`ls ${DATA}`)).to.equal(files);
    await replica.until(`${VOLUME} join ${master.address}`);
    await settle();
    expect(await replica.run(`ls ${DATA}`)).to.equal(files);
  });

  it('overwrites another volume only by ts reinit, and keeps its files', async () => {
    await replica.run(`systemctl stop volume-copy; printf own > ${DATA}/own; rm /srv/volume/state; ${VOLUME} create`);
    await replica.until('journalctl -u volume-copy | grep "has another volume"');
    await replica.run(`test -e ${DATA}/own`);
    await client.until(`ts reinit ${replica.address} --yes`);
    await settle();
    expect(await replica.run(DIVERGED)).to.match(/^own$/m);
  });

  it('serves again after NFS-Ganesha hangs, and after it crashes', async () => {
    for (const signal of ['STOP', 'KILL']) {
      await master.run(`kill -${signal} $(cat /run/volume-export/pid)`);
      await settle();
    }
  });

  it('keeps the files on the replica if all of them are deleted on the master', async () => {
    await replica.run('systemctl stop volume-copy');
    await master.run(`rm ${DATA}/*`);
    await replica.run('systemctl start volume-copy');
    await replica.until('grep first /srv/volume/diverged/*/first');
    await client.run(nfsWrite('later'));
    await replica.until(`grep later ${DATA}/later`);
  });
});
