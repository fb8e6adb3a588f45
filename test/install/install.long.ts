import { expect } from 'chai';
import { VOLUME_SCRIPT, volumeGroup } from '../kit/fleet/volumes.js';
import { readText } from '../kit/source/source-tree.js';
import { waitFor } from '../kit/wait-for.js';
import { sharedNowMs } from '../kit/lab/clients/client-plan.js';
import { longestGap, type Write } from '../kit/lab/writes/write-history.js';
import { FINDINGS, followAdvice } from './follow-advice.js';
import { InstallSite } from './site.js';

const HOOK_TIMEOUT_MS = 900_000;
/** Writes are observed for at least this time after a fault. */
const WATCH_MS = 2000;
/** The shortest gap if the monitors wait for `down_after`. The benchmarks measure the actual speed. */
const TIMED_OUT_MS = 4000;
const PASSWORD = '--no-auth-warning -a $(cat /etc/quorate/redis-password)';

describe('three stock Debian hosts, installed as the guides say', () => {
  let site: InstallSite;
  let isInstalled = true;

  before(async function () {
    this.timeout(HOOK_TIMEOUT_MS);
    site = await InstallSite.open();
    await site.follow('README.md#Quick start', (script) => script.replace(/ --virtual-address \S+/, ''));
    await site.settle();
  });
  after(() => site?.close());
  afterEach(() => (isInstalled ? site.settle() : undefined));

  /** Runs a command on the host of the master. @returns the longest time without an acknowledged write, in ms */
  async function gapAfter(what: string): Promise<number> {
    const writes = await site.write();
    const master = await site.master();
    const beganMs = sharedNowMs();
    await master.run(what);
    const isLater = ({ outcome, sentMs }: Write) => outcome === 'acknowledged' && sentMs > beganMs + WATCH_MS;
    await waitFor('writes to go on', () => writes().some(isLater), 30_000);
    return longestGap(writes());
  }

  const onAll = (script: string) => Promise.all(site.hosts.map((host) => host.run(script)));
  const MONITOR_PID = 'systemctl show --property=MainPID --value quorated';

  it('list all members in the file of each host, and renew their certificates from a timer', async () => {
    const lists = async () =>
      (await onAll('cat /etc/quorate/members.yaml')).join('').match(/\[(?:10\.0\.0\.\d(?:, )?){3}]/g);
    await waitFor('three peers and three servers in each file', async () => (await lists())?.length === 6, 30_000);
    const host = site.host('10.0.0.6');
    const renewal = `systemctl is-active quorate-certificate.timer
      sed -i 's/rotate certificate/& --force/' /usr/lib/systemd/system/quorate-certificate.service
      cp /etc/quorate/monitor.pem . && systemctl daemon-reload && systemctl start quorate-certificate && journalctl --sync
      cmp -s monitor.pem /etc/quorate/monitor.pem || journalctl -u quorate-certificate -o cat`;
    expect(await host.run(renewal)).to.include('is now valid until');
  });

  it('run the monitor with the Node of the package, and have no other', async () => {
    const output = await site.host('10.0.0.5').run(`readlink /proc/$(${MONITOR_PID})/exe; command -v node || true`);
    expect(output).to.equal('/usr/lib/quorate/node\n');
  });

  it('restart each monitor once in an upgrade, wait for its vote, and keep their master', async () => {
    const [master, before] = [await site.master(), await onAll(MONITOR_PID)];
    const starts = () => onAll(`journalctl -u quorated -o cat | grep -c '"msg":"started"'`);
    const startsBefore = await starts();
    const output = await site.follow('docs/start/install.md');
    expect(await site.host('10.0.0.7').run('ts check quorum --local')).to.equal('telemetry: this monitor votes\n');
    expect(output.match(/^telemetry: this monitor votes/gm)).to.have.length(3);
    for (const [place, pid] of (await onAll(MONITOR_PID)).entries()) expect(pid).to.not.equal(before[place]);
    expect((await starts()).map(Number)).to.deep.equal(startsBefore.map((count) => Number(count) + 1));
    expect(await site.master()).to.equal(master);
  });

  it('pass `ts check config` without a warning', async () => {
    for (const host of site.hosts) {
      expect(await host.run('ts check config /etc/quorate/quorate.yaml')).to.match(/^\S+ is valid: [^\n]*\n$/);
    }
  });

  it('give their services no more privileges than the guide says', async () => {
    const units = [...readText('docs/start/install.md').matchAll(/^\| `(quorate\S+\.service)` \|.*\| ([\d.]+) \|$/gm)];
    expect(units).to.have.length(12);
    for (const [, unit = '', exposure] of units) {
      const output = await site.host('10.0.0.5').run(`systemd-analyze security --no-pager ${unit} | tail -1`);
      expect(output).to.include(`: ${exposure} OK`);
      expect(Number(exposure)).to.be.at.most(3);
    }
    expect(
      await site.host('10.0.0.5').run('grep CapBnd /proc/$(systemctl show --property=MainPID --value quorated)/status'),
    ).to.match(/\t0+\n/);
  });

  it('run no agent for PostgreSQL, and its unit has not failed', async () => {
    for (const host of site.hosts) {
      const state = await host.run('systemctl show --value --property=ActiveState,Result,NRestarts quorate-postgres');
      expect(state.trim().split('\n')).to.have.members(['inactive', 'success', '0']);
    }
  });

  // Debian restarts Redis after 0.1 s. So the second and third time the former master is a replica that is still syncing.
  it('fail over without waiting for down_after when the process of the master is killed, three times in a row', async () => {
    await site.host('10.0.0.5').run('ts config set lease 5s && ts config set down_after 2m');
    for (let time = 0; time < 3; time++) {
      await gapAfter('kill -KILL $(pidof redis-server)');
      await site.settle();
    }
    await site.host('10.0.0.5').run('ts config unset down_after && ts config unset lease');
  });

  // Whether a write fails depends on the speed of the machine. The lab shows that with a long lease.
  it('keep the master when its monitor is killed or restarted', async () => {
    const master = await site.master();
    for (const command of ['systemctl kill --signal=KILL quorated', 'systemctl restart quorated']) {
      await gapAfter(command);
      await site.settle();
      expect(await site.master(), command).to.equal(master);
    }
  });

  it('switch over first when its monitor is stopped, and when its host is shut down', async () => {
    const first = await site.master();
    await first.run('systemctl stop quorated && systemctl start quorated');
    await site.settle();
    const second = await site.master();
    expect(second).not.to.equal(first);
    await second.reboot();
    await site.settle();
    expect(await site.master()).not.to.equal(second);
    expect(await second.run('journalctl -u quorate-shutdown -o cat')).to.match(
      /^telemetry: (?!Skipped|switchover failed)/m,
    );
  });

  it('keep the master writable without any monitor, if failovers were paused first', async () => {
    const master = await site.master();
    await master.run("ts pause --for 10m --reason 'no monitors'");
    for (const host of site.hosts) await host.run('systemctl stop quorated');
    expect(await master.run('nft list set inet quorate_watchdog armed')).not.to.include('6379');
    const other = site.other(master);
    expect(await other.run(`redis-cli -h ${master.address} ${PASSWORD} SET without monitors`)).to.equal('OK\n');
    await Promise.all(site.hosts.map((host) => host.run('systemctl start quorated')));
    await waitFor('the end of the pause', async () => (await master.attempt('ts resume')).code === 0, 30_000);
    await site.settle();
    expect(await (await site.master()).run('nft list set inet quorate_watchdog armed')).to.include('6379');
  });

  it('block a hung master, and let it rejoin with its process', async () => {
    const master = await site.master();
    const pid = await master.run('pidof redis-server');
    expect(await gapAfter('kill -STOP $(pidof redis-server)')).to.be.at.least(TIMED_OUT_MS);
    const log = await master.run('journalctl -u quorated -o cat');
    expect(log).to.include('"method":"block","result":"done"');
    await master.run('kill -CONT $(pidof redis-server)');
    await site.settle();
    expect(await master.run('pidof redis-server')).to.equal(pid);
  });

  it('show that a master is shutting down, and let it finish its final save', async () => {
    const master = await site.master();
    await master.run(`redis-cli ${PASSWORD} SET unsaved yes`);
    const keys = Number(await master.run(`redis-cli ${PASSWORD} DBSIZE`));
    await master.run(`redis-cli ${PASSWORD} CONFIG SET rdb-key-save-delay ${Math.ceil(9_000_000 / keys)}`);
    await master.run('systemctl restart --no-block redis-server');
    await master.until('ts show server | grep -F "busy (shutting down)"');
    await master.until('systemctl is-active redis-server');
    await site.settle();
    expect(await master.run('journalctl -u redis-server -o cat --since -30s')).not.to.include('KILL');
  });

  it('let the user of the monitor block the local server, and no other port', async () => {
    const master = await site.master();
    const other = site.other(master);
    const script =
      '$s = IO::Socket::UNIX->new("/run/quorate-rights/quorate-block"); print $s "@ARGV\\n"; print scalar <$s>';
    const ask = (verb: string, port: number) =>
      other.run(`runuser -u quorate -- perl -MIO::Socket::UNIX -e '${script}' ${verb} ${other.address}:${port}`);
    const ping = () => master.run(`timeout 1 redis-cli -h ${other.address} ${PASSWORD} PING || echo silent`);
    expect(await ask('block', 22)).to.match(/^refused /);
    expect(await ask('block', 6379)).to.match(/^done /);
    expect(await ping()).to.equal('silent\n');
    expect(await ask('unblock', 6379)).to.match(/^done /);
    expect(await ping()).to.equal('PONG\n');
  });

  it('are backed up and restored as the guide says', async () => {
    const redis = async (command: string) => (await site.master()).run(`redis-cli ${PASSWORD} ${command}`);
    await redis('SET order 1');
    expect(await site.follow('docs/guides/backups.md#Take a backup')).to.match(/full .*\d +verified/);
    await redis('DEL order');
    await site.follow('docs/guides/backups.md#Restore');
    await site.settle();
    expect(await redis('GET order')).to.equal('1\n');
    await site.follow('docs/guides/backups.md#Schedule');
    await site.host('10.0.0.5').run('ts config unset backup --yes');
  });

  it('save the writes that only the old master has, including those in its append-only file', async () => {
    const master = await site.master();
    const replicas = site.hosts.filter((host) => host !== master);
    await master.run(`redis-cli ${PASSWORD} CONFIG SET appendonly yes`);
    const isWritten = /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/;
    await waitFor('the file', async () => isWritten.test(await master.run(`redis-cli ${PASSWORD} INFO persistence`)));
    await Promise.all(replicas.map((host) => host.run('kill -STOP $(pidof redis-server)')));
    await master.run(`redis-cli ${PASSWORD} SET alone yes && redis-cli ${PASSWORD} CONFIG REWRITE`);
    // If it were restarted immediately, it would stay the master, and no write would be lost.
    await master.run('systemctl mask --runtime redis-server && kill -KILL $(pidof redis-server)');
    await Promise.all(replicas.map((host) => host.run('kill -CONT $(pidof redis-server)')));
    await waitFor('another master', async () => (await site.master()) !== master, 30_000);
    await master.run('systemctl unmask --runtime redis-server && systemctl restart redis-server');
    await site.settle();
    const kept = await master.run('ls /var/lib/quorate/lost-and-found/telemetry/*');
    expect(kept).to.include('appendonly.tail');
    // After a power cut, the data of this server would be of unknown age, and the group might wait for an operator.
    await master.run(`redis-cli ${PASSWORD} CONFIG SET appendonly no && redis-cli ${PASSWORD} CONFIG REWRITE`);
  });

  it('recover by themselves after a power cut of all hosts', async () => {
    // Redis saves its data by itself, but not every minute.
    for (const host of site.hosts) await host.run(`redis-cli ${PASSWORD} SAVE`);
    await Promise.all(site.hosts.map((host) => host.cutPower()));
    await site.settle();
    expect(await (await site.master()).run(`redis-cli ${PASSWORD} SET after cut`)).to.equal('OK\n');
  });

  it('can move a virtual address with the privileges that the guide gives them', async () => {
    await site.follow('docs/guides/virtual-address.md');
    const ping = `redis-cli -h 10.0.0.100 ${PASSWORD} ROLE | head -1`;
    expect(await site.host('10.0.0.7').run(ping)).to.equal('master\n');
    await gapAfter('kill -KILL $(pidof redis-server)');
    await waitFor('the address', async () => (await site.host('10.0.0.7').run(ping)) === 'master\n');
    for (const host of site.hosts) {
      expect(await host.run('journalctl -u quorated -o cat')).to.not.include('internal error: please report this bug');
    }
  });

  // Whether the monitor is back before the address expires depends on the speed of the machine.
  it('do not let a monitor give up its virtual address in an upgrade', async () => {
    const master = await site.master();
    await master.run('journalctl --lines=1 --cursor-file=cursor > /dev/null; dpkg --install quorate_*.deb');
    const log = (): Promise<string> => master.run('journalctl --after-cursor "$(cat cursor)" -u quorated -o cat');
    await waitFor('the new monitor to claim the address', async () => (await log()).includes('"address-acquired"'));
    expect(await log()).to.include('"signal":"SIGUSR2"');
  });

  it('lead an application of another user, and a volume by its unit, and drain the host of all of them', async () => {
    const reports = /^groups:\n([^]*?)^```/m.exec(readText('docs/guides/applications.md'))?.[1] ?? '';
    const volume = volumeGroup(['10.0.0.5', '10.0.0.6'], '/usr/local/bin/simulated-volume', '/srv/volumes');
    await site.deliver(VOLUME_SCRIPT);
    const pair = [site.host('10.0.0.5'), site.host('10.0.0.6')] as const;
    for (const host of site.hosts) {
      await host.run(`cat >> /etc/quorate/quorate.yaml <<'END'\n${reports}  - ${JSON.stringify(volume)}\nEND
        install simulated-volume /usr/local/bin
        mkdir -p /srv/volumes/10.0.0.5/data /srv/volumes/10.0.0.6/data && echo 10.0.0.5:2049 > /srv/volumes/10.0.0.6/follows
        groupadd --system quorate-app-reports && systemctl reload quorated`);
    }
    await site.host('10.0.0.7').run('ts add group reports && ts add group volume');
    for (const host of pair) {
      await host.run(`systemctl enable --now quorate-command@volume
        systemd-run --unit reports -p User=nobody -p Delegate=yes -p SupplementaryGroups=quorate-app-reports ts run --group reports -- sleep 1000`);
      await waitFor('a leader', async () => (await pair[0].attempt('pidof sleep')).code === 0);
    }
    await site.settle();
    await followAdvice(site, {
      on: 6,
      arrange: 'systemctl stop quorate-command@volume',
      ask: FINDINGS,
      otherAdvice: 'systemctl restart quorate-command volume',
      outcome: 'ts show server --group volume',
    });
    expect(await site.host('10.0.0.7').run('ts drain 10.0.0.5')).to.include('is safe to restart');
    expect((await pair[0].attempt('pidof sleep')).code).to.equal(1);
    const leads = 'pidof sleep && test -L /srv/volumes/10.0.0.6/export && ip address | grep 10.0.0.101';
    await waitFor('the other host to lead', async () => (await pair[1].attempt(leads)).code === 0);
    await pair[0].run('ts undrain 10.0.0.5');
  });

  // These hosts are containers. test/install/device has the device itself.
  it('report if their watchdog device is missing, and keep their master', async () => {
    const master = await site.master();
    const host = site.other(master);
    const edit = (script: string) =>
      host.run(`sed -i '${script}' /etc/quorate/quorate.yaml && systemctl restart quorated`);
    await edit('/^monitor:/a \\  watchdog_device: /dev/watchdog');
    const note = `The watchdog device on the host of ${host.address}:6379 does not work (there is no /dev/watchdog)`;
    await waitFor('the note', async () => (await master.attempt('ts show server')).output.includes(note));
    await edit('/watchdog_device/d');
  });

  it('give an application its own socket and nothing else, and keep files owned by root from the monitor', async () => {
    const host = site.host('10.0.0.6');
    const rights = ['block', 'process', 'watchdog', 'wire'].map((name) => `/run/quorate-rights/quorate-${name}`);
    const [own, other] = ['/run/quorate-members/reports/socket', '/run/quorate-members/volume/socket'];
    const secrets = ['/etc/quorate/secret', '/etc/quorate/redis-password', '/etc/quorate/monitor.key'];
    const state = '/var/lib/quorate/state.json';
    const roots = [
      '/etc/quorate/quorate.yaml',
      '/run/quorate-rights/allowed',
      '/run/quorate-members',
      '/usr/lib/quorate/bin',
    ];
    const openTo = async (user: string, group: string): Promise<readonly string[]> => {
      const as = `setpriv --reuid=${user} --regid=${group} --clear-groups`;
      const said = await host.run(`
        for each in ${[...rights, own, other].join(' ')}; do
          if ${as} perl -MIO::Socket::UNIX -e 'exit !IO::Socket::UNIX->new(shift)' $each; then echo $each; fi; done
        for each in ${[...secrets, state].join(' ')} /etc/quorate/ca.key; do if ${as} test -r $each; then echo $each; fi; done
        for each in ${roots.join(' ')}; do test -e $each; if ${as} test -w $each; then echo $each; fi; done`);
      return said.split('\n').slice(0, -1);
    };
    expect(await openTo('quorate', 'quorate')).to.deep.equal([...rights, own, other, ...secrets, state]);
    expect(await openTo('nobody', 'quorate-app-reports')).to.deep.equal([own]);
    expect(await openTo('nobody', 'nogroup')).to.deep.equal([]);
    expect((await openTo('nobody', 'quorate')).filter((path) => path.startsWith('/run/'))).to.deep.equal([]);
  });

  it('change a setting, and add and remove a group as the guide says, without a failed write', async () => {
    const [first, second] = [site.host('10.0.0.5'), site.host('10.0.0.6')];
    const writes = await site.write();
    expect(await first.run('ts config set groups.telemetry.reboot_after 70s')).to.include('in force on all');
    await second.run('ts config unset groups.telemetry.reboot_after');
    await onAll(`echo -e 'port 6380\\nrequirepass cached\\nmasterauth cached\\ndir /var/lib/redis\\ndbfilename cache.rdb' > /etc/redis/cache.conf
      [ "$(ip address show to 10.0.0.5)" ] || echo 'replicaof 10.0.0.5 6380' >> /etc/redis/cache.conf
      chown redis /etc/redis/cache.conf
      systemd-run --unit cache --uid redis redis-server /etc/redis/cache.conf
      until redis-cli -e -a cached -p 6380 PING; do sleep 0.1; done`);
    const servers = '--servers 10.0.0.5:6380,10.0.0.6:6380,10.0.0.7:6380';
    await second.run(`echo cached > cache-password; ts add group cache ${servers} --password-file cache-password`);
    await site.settle();
    expect(await first.run('redis-cli --no-auth-warning -a cached -p 6380 SET key value')).to.equal('OK\n');
    expect(await first.run('nft list set inet quorate_watchdog armed')).to.include('6380');
    await second.run('ts remove group cache --yes');
    await onAll('systemctl stop cache');
    expect(writes().filter(({ outcome }) => outcome !== 'acknowledged')).to.deep.equal([]);
  });

  it('rotate the secret and the password as the guide says, without a failed write, and then fail over', async () => {
    const valuesOn = (address: string) => site.host(address).run('cat /etc/quorate/{secret,redis-password}');
    const [oldSecret = '', oldPassword = ''] = (await valuesOn('10.0.0.5')).split('\n');
    const writes = await site.write();
    const output = await site.follow('docs/guides/secret.md');
    const count = writes().length;
    await waitFor('more writes', () => writes().length > count + 100);
    expect(writes().filter(({ outcome }) => outcome !== 'acknowledged')).to.deep.equal([]);
    expect(output.match(/^The old (?:secret|password) is no longer accepted/gm)).to.have.length(2);
    const values = await valuesOn('10.0.0.5');
    expect(values).to.not.include(oldSecret).and.not.include(oldPassword);
    for (const host of site.hosts) {
      expect(await valuesOn(host.address)).to.equal(values);
      expect((await host.attempt(`redis-cli AUTH '${oldPassword}'`)).output).to.include('WRONGPASS');
    }
    await gapAfter('kill -KILL $(pidof redis-server)');
  });

  it('fail an upgrade whose monitor does not start, and finish it as its message says', async () => {
    const master = await site.master();
    const host = site.other(master);
    const { code, output } = await host.attempt(`echo 'mistake: 1' >> /etc/quorate/quorate.yaml
      dpkg --install quorate_*.deb`);
    await host.run(`sed -i '/^mistake/d' /etc/quorate/quorate.yaml && systemctl restart quorated
      dpkg --configure quorate`);
    expect(code).to.equal(1);
    expect(output).to.include('Do not upgrade the next host');
  });

  it('warn and switch over when the package is removed, and leave a Redis that starts after a purge', async () => {
    isInstalled = false;
    const host = await site.master();
    const other = site.other(host);
    const lost = '/var/lib/quorate/lost-and-found/telemetry/saved';
    await host.run(`mkdir -p ${lost}`);
    const removal = await host.run('apt-get remove -y quorate');
    expect(removal)
      .to.include('quorate remove host')
      .and.include('quorate release')
      .and.not.include('still be a master');
    expect(await other.run('ts show server --group telemetry || true')).to.match(
      new RegExp(`^(?!${host.address})\\S+ +master `, 'm'),
    );
    expect(await host.run("systemctl list-units --no-legend --state=active,failed 'quorate*'")).to.equal('');
    await host.run('test -e /etc/quorate/quorate.yaml; test -e /var/lib/quorate/state.json');
    expect(await host.run('nft list tables')).to.equal('');
    expect(await host.run('apt-get purge -y quorate')).to.include('still includes /etc/quorate/redis-managed.conf');
    const gone = '/usr/lib/quorate /usr/bin/ts /etc/quorate/{quorate.yaml,secret,ca.key} /var/lib/quorate/state.json';
    await host.run(`for path in ${gone}; do test ! -e $path -a ! -L $path; done; test -d ${lost}`);
    await host.run('systemctl restart redis-server');
    await waitFor('Redis', async () => (await other.run(`redis-cli -h ${host.address} ${PASSWORD} PING`)) === 'PONG\n');
  });
});
