import { expect } from 'chai';
import { waitFor } from '../kit/wait-for.js';
import type { DebianHost } from './debian-host.js';
import { followAdvice } from './follow-advice.js';
import { InstallSite, POSTGRES_PACKAGES } from './site.js';

describe('a pgBackRest repository host beside three stock Debian hosts', function () {
  this.timeout(400_000);
  this.bail(true);
  let site: InstallSite;

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(POSTGRES_PACKAGES, { hasOutsider: true });
    for (const section of ['Install', 'Start']) await site.follow(`docs/guides/postgresql.md#${section}`);
    await site.follow('docs/guides/backups.md#Use a repository host');
    await site.settle();
  });
  after(() => site?.close());

  const sql = async (host: DebianHost, statement: string): Promise<string> =>
    (await host.run(`cd / && runuser -u postgres -- psql -qAt app -c "${statement}"`)).trim();

  it("takes and verifies a scheduled backup from the agent's sandbox", async () => {
    const master = await site.shownMaster();
    // The standbys must try its library in that sandbox.
    await sql(master, 'create extension citext');
    await master.run('ts config set backup.interval 365d');
    const isVerified = async () => /, verified/.test(expectNoWarning((await master.attempt('ts status')).output));
    await waitFor('a verified backup', isVerified, 120_000);
    await site.settle();
  });

  it('undoes a wrong DELETE with a delta restore', async () => {
    const master = await site.shownMaster();
    const time = await sql(master, 'select clock_timestamp() from pg_sleep(1)');
    await sql(master, 'delete from orders');
    await site.host('10.0.0.5').run(`ts restore --delta --time '${time}' --yes > restored`);
    for (const host of site.hosts)
      await waitFor('the rows', async () => (await sql(host, 'select count(*) from orders')) === '100000');
    await site.settle();
  });

  it('returns to the data before that restore, as advised', () =>
    followAdvice(site, {
      ask: "grep 'To return' restored",
      advice: 'restore --delta --time',
      outcome: "cd /; runuser -u postgres -- psql -qAt app -c 'select count(*) from orders' | grep -x 0",
    }));

  it('gets a new stanza as advised, after the repository was lost', async () => {
    await site.host('10.0.0.9').run('rm -r /var/lib/pgbackrest/*');
    await followAdvice(site, {
      on: Number((await site.shownMaster()).address.slice(-1)),
      ask: 'ts backup',
      otherAdvice: 'pgbackrest stanza-create',
      prefix: 'runuser -u postgres --',
      outcome: 'ts backup',
    });
  });
});

function expectNoWarning(status: string): string {
  expect(status).not.to.match(/backed up on|failed|confirm/);
  return status;
}
