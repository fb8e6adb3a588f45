import { chmodSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { using } from '../../../src/engines/postgres/host/connect.js';
import { openSession } from '../../../src/engines/postgres/sql/session.js';
import { POSTGRES_PORT } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { explainFailures, Fleet } from '../../kit/fleet/fleet.js';
import { isTraced } from '../../kit/lab/postgres/faults.js';
import { waitFor } from '../../kit/wait-for.js';
import { PostgresPair } from '../../kit/fleet/postgres-pair.js';

describe('the password file of a PostgreSQL group', () => {
  let fleet: Fleet;
  let pair: PostgresPair;
  const passwordFile = () => join(fleet.dir, 'password');

  /** Replaces the file, as configuration management does. The agent's user cannot read it. */
  function setPassword(password: string): void {
    writeFileSync(`${passwordFile()}.new`, `${password}\n`);
    chmodSync(`${passwordFile()}.new`, 0o600);
    renameSync(`${passwordFile()}.new`, passwordFile());
  }

  before(async () => {
    pair = new PostgresPair((fleet = new Fleet()));
    setPassword('first');
    await pair.hosts[0].create();
    await pair.supervise((host) => ({ ...host.groupKeys(), auth: { password_file: passwordFile() } }));
  });
  explainFailures(() => fleet);
  after(() => pair.close());

  it('takes effect for the role, the standby and the monitors without a restart', async () => {
    setPassword('second');
    await awaitLogins('second');
    await waitFor('the passfile', () => passfile() === '*:*:*:*:second\n');
    await reconnectAll();
  });

  it('leaves the last password in effect while it is empty', async () => {
    setPassword('');
    await reconnectAll();
  });

  it('is rotated without a failed write, and every login works while that is interrupted', async () => {
    setPassword('second');
    await pair.expectNoFailedWrite(async () => {
      const interruptAt = async (n: number): Promise<void> => {
        const obstacle = join(fleet.home(n), 'quorate', 'keyring.json.tmp');
        mkdirSync(obstacle);
        expect((await fleet.ts(1, 'rotate', 'password')).said).to.include('cannot write');
        rmSync(obstacle, { recursive: true });
      };
      // Only the last host lacks the new password.
      await interruptAt(3);
      // The role gets the new password, while the standby's host still prefers the old one.
      await interruptAt(2);
      await awaitLogins(rotated());
      await reconnectAll();
      expect(await fleet.order(3, 'rotate', 'password')).to.include('All hosts use the new password.');
      await fleet.order(2, 'rotate', 'password', '--finish');
    });
  });

  it('stays superseded when the agents restart, and the group still switches over', async () => {
    await fleet.order(3, 'pause', '--for', '5m', '--reason', 'restart');
    for (const agent of pair.agents) {
      await agent.stop(3000);
      await agent.restart();
    }
    // Until then, a healthy status may date from before the restart.
    for (const n of [1, 2])
      await waitFor('the second start', () => fleet.log(n, 'agent').match(/"msg":"started"/g)?.length === 2);
    await fleet.shows(1, 'orders', /^\.5 master .* ok /m);
    await fleet.order(3, 'resume');
    await reconnectAll();
    // A postmaster signals its newest sessions first, so the agent now sees a reload long before the monitor does.
    const standby = { server: pair.hosts[1] };
    const delay = ['-e', 'trace=kill', '-e', 'inject=kill:delay_exit=20000'];
    await fleet.start(2, 'strace', ['strace', ...delay, '-p', String(standby.server.pids()[0])]);
    await waitFor('slow signals', () => isTraced(standby));
    await fleet.order(3, 'switchover');
    await fleet.shows(1, 'orders', /^ok\n[^]*^\.6 master/m, 60_000);
    await awaitLogins(rotated());
    expect(passfile()).to.equal(`*:*:*:*:${rotated()}\n`);
    expect(readFileSync(passwordFile(), 'utf8')).to.equal('second\n');
  });

  const passfile = () => readFileSync(`${pair.hosts[1].dataDir}.quorate/pgpass`, 'utf8');
  const rotated = (): string =>
    JSON.parse(readFileSync(join(fleet.home(1), 'quorate', 'keyring.json'), 'utf8'))[0].next;

  async function awaitLogins(password: string): Promise<void> {
    const login = { port: POSTGRES_PORT, user: 'quorate', password, tls: null, name: 'test' };
    for (const host of fleet.addresses.slice(0, 2)) {
      const logIn = () => using(openSession({ ...login, host, localAddress: host }), ({ ready }) => ready);
      await waitFor(`a login to ${host} with the new password`, () => logIn().then(() => true));
    }
  }

  /** The standby and the three monitors each have a replication connection to the primary. */
  async function reconnectAll(): Promise<void> {
    const [{ now } = {}] = await pair.hosts[0].sql('select now()');
    const sessions = "from pg_stat_activity where usename = 'quorate' and backend_type = 'walsender'";
    await pair.hosts[0].sql(`select pg_terminate_backend(pid) ${sessions}`);
    await waitFor('new logins of the standby and all monitors', async () => {
      const rows = await pair.hosts[0].sql(`select pid ${sessions} and backend_start > '${now}'`);
      return rows.length >= 4;
    });
    expect(await fleet.settle('orders')).to.equal(1);
  }
});
