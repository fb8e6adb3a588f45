import { expect } from 'chai';
import { waitFor } from '../kit/wait-for.js';
import type { DebianHost } from './debian-host.js';
import { asTyped, InstallSite, POSTGRES_PACKAGES } from './site.js';

const HOOK_TIMEOUT_MS = 900_000;
const DATA = '/var/lib/postgresql/15/main';
const CLOSE_DROP_INS = '/etc/systemd/system/quorate-close.service.d';

/** `stock` undoes what makes the server start fenced. `isWritable` is for the local server. */
const ENGINES = [
  {
    name: 'redis-server',
    unit: 'redis-server',
    packages: undefined,
    port: 6379,
    stock: `sed -i -E '/^(include|replicaof|min-replicas|repl-diskless-sync-delay)/d' /etc/redis/redis.conf`,
    isWritable: `setpriv --reuid=quorate redis-cli -e --no-auth-warning -a $(cat /etc/quorate/redis-password) PERSIST x`,
  },
  {
    name: 'postgresql',
    unit: 'postgresql@15-main',
    packages: POSTGRES_PACKAGES,
    port: 5432,
    stock: `rm -f ${DATA}/standby.signal; echo auto > /etc/postgresql/15/main/start.conf`,
    isWritable: `cd / && runuser -u postgres -- psql -qAtc 'select pg_is_in_recovery()' | grep f`,
  },
];

for (const engine of ENGINES) {
  describe(`a stock Debian host whose ${engine.name} starts as a writable master`, () => {
    let site: InstallSite;
    let old: DebianHost;

    before(async function () {
      this.timeout(HOOK_TIMEOUT_MS);
      site = await InstallSite.open(engine.packages);
      await site.follow('README.md#Quick start', (script) => script.replace('redis-server', engine.name));
      await site.settle();
    });
    after(() => site?.close());

    const connect = (host: DebianHost) => `timeout 2 bash -c 'exec 3<>/dev/tcp/${host.address}/${engine.port}'`;
    const expectClosed = async (host: DebianHost) =>
      expect((await site.other(host).attempt(connect(host))).code, 'the status of a timeout').to.equal(124);
    const expectOpen = (host: DebianHost) => site.other(host).until(connect(host), 30_000);
    const powerCycle = (host: DebianHost) => host.shutDown().then(() => host.powerOn());

    it('is closed after the boot of a replaced master, while its monitor does not start', async () => {
      old = await site.shownMaster();
      await old.run(`systemctl disable quorated; systemctl kill --signal=STOP quorated quorate-postgres || true
        mkdir ${CLOSE_DROP_INS}; printf '[Service]\\nExecStartPre=sleep 3\\n' > ${CLOSE_DROP_INS}/slow.conf
        ${engine.stock}; sync`);
      await old.powerOff();
      const asked = site.other(old);
      await waitFor('another master', async () => (await site.shownMaster(asked).catch(() => old)) !== old, 60_000);
      await old.powerOn();
      await old.until(engine.isWritable);
      await expectClosed(old);
      // A client that had connected in between would have stayed connected.
      const timeOf = async (unit: string, event: string) =>
        Number(await old.run(`systemctl show --value --property=${event}TimestampMonotonic ${unit}`));
      expect(await timeOf('quorate-close', 'ActiveEnter')).to.be.within(1, await timeOf(engine.unit, 'InactiveExit'));
      await old.run(`rm -r ${CLOSE_DROP_INS}; systemctl daemon-reload`);
    });

    it('stays closed when nftables.service flushes the rules', async () => {
      for (const verb of ['restart', 'reload']) {
        await old.run(`systemctl ${verb} nftables`);
        await expectClosed(old);
      }
    });

    it('rejoins as a replica once its monitor runs', async () => {
      await old.run('systemctl enable --now quorated');
      await site.settle();
      expect(await site.shownMaster()).not.to.equal(old);
      await expectOpen(old);
    });

    it('is not shown to start closed while the unit that closes it at boot is masked', async () => {
      const asked = site.other(old);
      const isExposed = `ts status --json | grep 'does not start closed'`;
      await asked.until(`! ${isExposed}`);
      await old.run('systemctl mask quorate-close');
      await asked.until(isExposed);
      await old.run('systemctl unmask quorate-close');
      await asked.until(`! ${isExposed}`);
    });

    it('stays blocked after a reload of the firewall, as a master whose monitor has died', async () => {
      const master = await site.shownMaster();
      await master.run(`systemctl start nftables; (echo flush ruleset; nft list ruleset) > saved.conf
        systemctl mask --runtime quorated; systemctl kill --signal=KILL quorated`);
      const asked = site.other(master);
      await waitFor(
        'another master',
        async () => (await site.shownMaster(asked).catch(() => master)) !== master,
        60_000,
      );
      for (const verb of ['reload', 'stop', 'start']) {
        await master.run(`systemctl ${verb} nftables`);
        await expectClosed(master);
      }
      await master.run('systemctl unmask --runtime quorated; systemctl start quorated');
      await site.settle();
      old = master;
    });

    it('is not blocked as a replica by rules that were saved while it was the master', async () => {
      await old.run('cp /etc/nftables.conf stock.conf; cp saved.conf /etc/nftables.conf; systemctl reload nftables');
      await expectOpen(old);
      expect((await old.attempt('/usr/lib/quorate/bin/quorate-open')).output).to.include('has a saved copy');
      await old.run('cp stock.conf /etc/nftables.conf; systemctl restart quorated');
      await site.settle();
    });

    if (engine.name === 'redis-server')
      it('joins again by the advice of ts join, as a former master that has lost the files of its monitor', async () => {
        const lost = await site.shownMaster();
        await lost.run(`systemctl mask --runtime quorated; systemctl kill --signal=KILL quorated
          systemctl stop quorated; systemctl unmask --runtime quorated; rm -r /etc/quorate/*.yaml /var/lib/quorate/*`);
        const asked = site.other(lost);
        await waitFor('another master', async () => (await site.shownMaster(asked).catch(() => lost)) !== lost, 60_000);
        await asked.until(`ts remove host ${lost.address} --force`);
        const join = asTyped(`ts join ${asked.address} --replace-data`, [await asked.run('ts invite')]);
        const { output } = await lost.attempt(join);
        expect(output).to.include('An earlier monitor may have closed ports');
        await lost.run(`${/\S+quorate-open/.exec(output)?.[0]}; ${join}`);
        await site.settle();
        old = lost;
      });

    if (engine.name === 'postgresql')
      it('is fenced for its Unix socket by an agent that is stopped after the monitor', async () => {
        const master = await site.shownMaster();
        await master.run(`systemctl mask --runtime quorated; systemctl kill --signal=KILL quorated
          systemctl stop quorate-postgres`);
        expect(await master.run('journalctl -u quorate-postgres -o cat -n 5')).to.include('writes are stopped');
        await master.run('systemctl unmask --runtime quorated; systemctl start quorate-postgres quorated');
        await site.settle();
        // The remaining tests need a replica.
        if ((await site.shownMaster()) === old) old = site.other(old);
      });

    it('is opened by quorate-open if Node is broken, and stays open until its monitor runs again', async () => {
      const restart = `systemctl restart ${engine.unit}`;
      await old.run(`systemctl stop quorated quorate-postgres; mv /usr/lib/quorate/node .; ${restart}`);
      await expectClosed(old);
      await old.run('/usr/lib/quorate/bin/quorate-open');
      await expectOpen(old);
      await old.run('systemctl disable quorated');
      await powerCycle(old);
      await expectOpen(old);
      await old.run('mv node /usr/lib/quorate/; systemctl enable --now quorated');
      await site.settle();
      await old.run(`systemctl stop quorated quorate-postgres; ${restart}`);
      await expectClosed(old);
    });

    it('is opened by the removal of the package', async () => {
      await old.run('apt-get remove -y quorate');
      await expectOpen(old);
      expect(await old.run('nft list tables')).not.to.include('quorate');
    });

    it('is not closed any more after a release', async () => {
      for (const host of site.hosts) await host.run('apt-get install -y ./quorate_*.deb; systemctl start quorated');
      await site.settle();
      for (const host of site.hosts) await host.run('nft list table inet quorate_gate');
      const master = await site.shownMaster();
      await master.run('ts release --yes --force');
      for (const host of site.hosts) expect(await host.run('nft list tables')).not.to.include('quorate_gate');
      await master.run('systemctl disable quorated');
      await powerCycle(master);
      await expectOpen(master);
    });
  });
}
