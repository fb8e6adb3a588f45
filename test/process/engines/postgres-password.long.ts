import { chmodSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { using } from '../../../src/engines/postgres/host/connect.js';
import { openSession } from '../../../src/engines/postgres/sql/session.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { findPostgres, PostgresHost, POSTGRES_PORT } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { writeRows } from '../../../tools/local-hosts/postgres/row-writer.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { Fleet } from '../../kit/fleet/fleet.js';
import { ROOT } from '../../kit/source/source-tree.js';
import { waitFor } from '../../kit/wait-for.js';

describe('the password file of a PostgreSQL group', function () {
  this.timeout(120_000);
  let fleet: Fleet;
  let hosts: PostgresHost[];
  const agents: ProcessHandle[] = [];
  const passwordFile = () => join(fleet.dir, 'password');

  /** Replaces the file, as configuration management does. The agent's user cannot read it. */
  function setPassword(password: string): void {
    writeFileSync(`${passwordFile()}.new`, `${password}\n`);
    chmodSync(`${passwordFile()}.new`, 0o600);
    renameSync(`${passwordFile()}.new`, passwordFile());
  }

  before(async () => {
    fleet = new Fleet();
    setPassword('first');
    const servers = fleet.addresses.slice(0, 2);
    hosts = servers.map(
      (address, place) =>
        new PostgresHost({
          dir: fleet.home(place + 1),
          binDir: findPostgres(),
          lines: [`listen_addresses = '${address}'`],
        }),
    );
    await hosts[0]?.create();
    const auth = { password_file: passwordFile() };
    await fleet.startMonitors((n) => [{ ...hosts[(n - 1) % 2]?.groupKeys(), name: 'orders', servers, auth }]);
    for (const n of [1, 2])
      agents.push(await fleet.start(n, 'agent', [join(ROOT, 'bin/quorate-postgres'), '--config', fleet.configFile(n)]));
    await fleet.settle('orders', 90_000);
  });
  afterEach(function () {
    fleet?.explain(this.currentTest);
  });
  after(async () => {
    await fleet.stop();
    for (const host of hosts) host.signal('SIGQUIT');
    await waitFor('the exit of the servers', () => hosts.every((host) => host.pids().length === 0));
    await fleet.close();
  });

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
    const outcomes: string[] = [];
    const control = new AbortController();
    const servers = [{ host: fleet.address(1), port: POSTGRES_PORT }];
    const plan = { servers, key: 'rotation', everyMs: 20, timeoutMs: null, isHostile: false, timers };
    const writing = writeRows({ ...plan, onRow: ({ outcome }) => outcomes.push(outcome) }, control.signal);
    try {
      await waitFor('a first write', () => outcomes.length > 0);
      await fleet.order(3, 'request', 'POST', '/api/v1/rotate', '--data', '{"group": "orders", "step": "add"}');
      // The role gets the new password, while the standby's host still prefers the old one.
      const obstacle = join(fleet.home(2), 'quorate', 'keyring.json.tmp');
      mkdirSync(obstacle);
      expect((await fleet.ts(1, 'rotate', 'password')).said).to.include('cannot write');
      rmSync(obstacle, { recursive: true });
      await awaitLogins(rotated());
      await reconnectAll();
      expect(await fleet.order(3, 'rotate', 'password')).to.include('All hosts use the new password.');
      await fleet.order(2, 'rotate', 'password', '--finish');
    } finally {
      control.abort();
      await writing;
    }
    expect(new Set(outcomes)).to.deep.equal(new Set(['acknowledged']));
  });

  it('stays superseded when the agents restart, and the group still switches over', async () => {
    await fleet.order(3, 'pause', '--for', '5m', '--reason', 'restart');
    for (const agent of agents) {
      await agent.stop(3000);
      await agent.restart();
    }
    // Until then, a healthy status may date from before the restart.
    for (const n of [1, 2])
      await waitFor('the second start', () => fleet.log(n, 'agent').match(/"msg":"started"/g)?.length === 2);
    await fleet.shows(1, 'orders', /^\.5 master .* ok /m);
    await fleet.order(3, 'resume');
    await reconnectAll();
    await fleet.order(3, 'switchover');
    await fleet.shows(1, 'orders', /^ok\n[^]*^\.6 master/m, 60_000);
    await awaitLogins(rotated());
    expect(passfile()).to.equal(`*:*:*:*:${rotated()}\n`);
    expect(readFileSync(passwordFile(), 'utf8')).to.equal('second\n');
  });

  const passfile = () => readFileSync(`${hosts[1]?.dataDir}.quorate/pgpass`, 'utf8');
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
    const [{ now } = {}] = (await hosts[0]?.sql('select now()')) ?? [];
    const sessions = "from pg_stat_activity where usename = 'quorate' and backend_type = 'walsender'";
    await hosts[0]?.sql(`select pg_terminate_backend(pid) ${sessions}`);
    await waitFor('new logins of the standby and all monitors', async () => {
      const rows = await hosts[0]?.sql(`select pid ${sessions} and backend_start > '${now}'`);
      return (rows?.length ?? 0) >= 4;
    });
    expect(await fleet.settle('orders')).to.equal(1);
  }
});
