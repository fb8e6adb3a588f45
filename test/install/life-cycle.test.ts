import { expect } from 'chai';
import { NEXT_LEVEL } from '../kit/next-release.js';
import { tokenIn } from '../kit/process/programs.js';
import { waitFor } from '../kit/wait-for.js';
import { nextPackage } from './built-package.js';
import type { DebianHost } from './debian-host.js';
import { followAdvice, quoted, said } from './follow-advice.js';
import { InstallSite, POSTGRES_PACKAGES } from './site.js';

const HOOK_TIMEOUT_MS = 900_000;
const REDIS = 'redis-cli -e --no-auth-warning -a $(cat /etc/quorate/redis-password)';
const PSQL = 'cd / && runuser -u postgres -- psql -qAtc';

/** The commands are for the local server. `write` stores `$n`, and `read` prints all that were stored. */
const ENGINES = [
  {
    name: 'redis-server',
    packages: undefined,
    prepare: `${REDIS} CONFIG SET appendonly yes`,
    write: `${REDIS} SADD numbers $n`,
    read: `${REDIS} SMEMBERS numbers`,
    // If Debian restarted it within 0.1 s, it could stay the master. The mask ends with the reboot.
    kill: 'systemctl mask --runtime redis-server && kill -KILL $(pidof redis-server)',
  },
  {
    name: 'postgresql',
    packages: POSTGRES_PACKAGES,
    prepare: `${PSQL} 'create table numbers (n int)' || true`,
    write: `${PSQL} "insert into numbers values ($n)"`,
    read: `${PSQL} 'select n from numbers'`,
    kill: 'kill -KILL $(head -1 /var/lib/postgresql/15/main/postmaster.pid)',
  },
];

for (const engine of ENGINES) {
  describe(`three stock Debian hosts with ${engine.name}, from the quick start to the purge`, () => {
    let site: InstallSite;
    let count = 0;

    before(async function () {
      this.timeout(HOOK_TIMEOUT_MS);
      site = await InstallSite.open(engine.packages);
      await site.follow('README.md#Quick start', (script) => script.replace('redis-server', engine.name));
      await site.settle();
      for (const host of site.hosts) await host.run(engine.prepare);
    });
    after(() => site?.close());

    const master = () => site.shownMaster();
    const write = (host: DebianHost) => host.attempt(`n=${(count += 1)}; ${engine.write}`);

    /** Writes to the host until the task ends. No acknowledged write may be missing on any host afterwards. */
    async function underWrites(host: DebianHost, task: () => Promise<unknown>): Promise<void> {
      const acknowledged: string[] = [];
      const state = { isDone: false };
      const writer = async (): Promise<void> => {
        while (!state.isDone) {
          if ((await write(host)).code === 0) acknowledged.push(String(count));
          await host.run('sleep 0.2');
        }
      };
      await Promise.all([writer(), task().finally(() => (state.isDone = true))]);
      expect(acknowledged.length).to.be.above(0);
      for (const each of site.hosts) {
        const hasAll = async (): Promise<boolean> => {
          const stored = (await each.run(engine.read)).split('\n');
          expect(
            acknowledged.filter((n) => !stored.includes(n)),
            'the missing writes',
          ).to.deep.equal([]);
          return true;
        };
        await waitFor(`all writes on ${each.address}`, hasAll).catch(async (cause: unknown) => {
          throw new Error((await each.attempt('ts status; ts why; ts history')).output, { cause });
        });
      }
    }

    async function install(file: string, addresses: readonly string[]): Promise<void> {
      for (const address of addresses) await site.host(address).run(`apt-get install -y --allow-downgrades ./${file}`);
    }

    it('fail over, and take back a host that has rebooted', async () => {
      const first = await master();
      expect(first.address).to.equal('10.0.0.6');
      await first.run(engine.kill);
      await waitFor('another master', async () => (await master().catch(() => first)) !== first, 60_000);
      await first.reboot();
      await site.settle();
      await underWrites(await master(), () => first.run('ts check quorum'));
      await first.run(`ts switchover ${first.address}`);
      await waitFor('the virtual address', async () => (await first.run('ip address')).includes('10.0.0.100/32'));
    });

    it('go up, down and up again to a release with one more feature level, and keep their master @long', async () => {
      await site.deliver(await nextPackage(), 'next.deb');
      const before = await master();
      await underWrites(before, async () => {
        await install('next.deb', ['10.0.0.5', '10.0.0.6']);
        expect((await before.attempt('ts upgrade finish')).output).to.include('cannot be finished yet');
        await followAdvice(site, {
          ask: quoted('src/texts/refusals.ts', 'needs every host'),
          advice: 'upgrade status',
          outcome: said('needs an upgrade'),
        });
        await install('quorate_0.1.0_amd64.deb', ['10.0.0.5']);
        await install('next.deb', ['10.0.0.7', '10.0.0.5']);
        await followAdvice(site, {
          ask: 'ts upgrade',
          advice: 'upgrade finish',
          outcome: `ts upgrade | grep 'in force: ${NEXT_LEVEL}'`,
        });
      });
      await site.settle();
      expect(await master()).to.equal(before);
      expect(await before.run('ts upgrade')).to.include(`Feature level in force: ${NEXT_LEVEL}`);
    });

    it('then refuse the old package before it has changed anything @long', async () => {
      const host = site.host('10.0.0.5');
      const state = () => host.run('quorate --version; systemctl show --property=MainPID quorated');
      const before = await state();
      const { code, output } = await host.attempt('dpkg --install quorate_0.1.0_amd64.deb');
      expect(output).to.include(`this host is at feature level ${NEXT_LEVEL}`);
      expect([code, await state()]).to.deep.equal([1, before]);
    });

    it('refuse a new host that has the old package @long', async () => {
      const host = site.host('10.0.0.7');
      const token = tokenIn(await site.host('10.0.0.5').run('ts invite'));
      const { output } = await host.attempt(`dpkg --extract quorate_0.1.0_amd64.deb old
        QUORATE_TOKEN=${token} old/usr/lib/quorate/bin/ts join 10.0.0.5 --yes --config new/quorate.yaml --data-dir new`);
      expect(output).to.include(`the cluster is at feature level ${NEXT_LEVEL}`);
      await host.run('test ! -e new');
    });

    it('go on replicating after the release and the purge, also after a reboot of the master @long', async () => {
      const last = await master();
      await underWrites(last, () =>
        site.follow('docs/guides/uninstall.md', (script) => script.replace('ts release', '$& --force')),
      );
      await last.reboot();
      await waitFor('a write', async () => (await write(last)).code === 0, 30_000);
      await underWrites(last, () =>
        last.run('test ! -e /usr/lib/quorate -a ! -e /etc/quorate/ca.key -a ! -e /var/lib/quorate/feature-level'),
      );
    });
  });
}
