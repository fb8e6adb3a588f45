import { expect } from 'chai';
import type { GroupDocument } from '../../../src/api/group.js';
import { requireMongod } from '../../kit/servers/conda-forge.js';
import { advised } from '../../kit/suggested-commands.js';
import { waitFor } from '../../kit/wait-for.js';
import type { DebianHost } from '../debian-host.js';
import type { InstallSite } from '../site.js';
import { broker, CURL, mongo, openSite, publish } from './active-active/nodes.js';

const WAIT_MS = 300_000;
const GROUPS = ['ui', 'core', 'broker', 'documents'];
const SERVICES = 'nginx core mongod rabbitmq-server';

describe('active-active nodes with a core behind their UI, RabbitMQ and MongoDB', function () {
  this.timeout(900_000);
  this.bail(true);
  let site: InstallSite;
  let [a, b, c, d] = [] as unknown as [DebianHost, DebianHost, DebianHost, DebianHost];
  before(async function () {
    site = await openSite(await requireMongod(this));
    [a, b, c, d] = [site.host('10.0.0.5'), site.host('10.0.0.6'), site.host('10.0.0.7'), site.host('10.0.0.8')];
  });
  after(() => site?.close());

  const onEach = (hosts: readonly DebianHost[], script: string) => Promise.all(hosts.map((host) => host.run(script)));
  const settle = async (...hosts: readonly DebianHost[]) => {
    // Each attempt starts Node, which would slow down the recovery that it waits for.
    for (const host of hosts) await host.until('ts show server || { sleep 1; false; }', WAIT_MS);
  };
  const shows = (host: DebianHost, group: string, pattern: string) =>
    host.until(`ts show server --group ${group} > table || true; cat table; grep -qE '${pattern}' table`, WAIT_MS);
  const groupAt = async (host: DebianHost, name: string): Promise<GroupDocument> =>
    JSON.parse(await host.until(`curl -fsS http://${host.address}:8379/api/v1/groups/${name}`));
  const primary = async () => site.host((await mongo(a, { hello: 1 }))['primary'].split(':')[0]);
  const pidOf = (host: DebianHost, units: string) => host.run(`systemctl show --value -p MainPID ${units}`);
  const refusal = async (script: string): Promise<string> => {
    const { code, output } = await a.attempt(script);
    expect(code, output).to.equal(1);
    return output;
  };
  const deploy = async (hosts: readonly DebianHost[], edit = (text: string) => text) => {
    const passwords = { 'rabbitmq-password': 'broker-password', 'mongodb-password': 'documents-password' };
    const files = { ...passwords, 'services-ca': await a.run('cat /mnt/ca.crt') };
    await site.applyProfile('active-active', { hosts, edit, files });
    await onEach(
      hosts,
      `install -o quorate -m 400 /var/lib/rabbitmq/.erlang.cookie /var/lib/quorate/
      cp /usr/lib/quorate/conf/quorate-restart.rules /etc/polkit-1/rules.d/`,
    );
  };

  /** The monitors, the replica set, the broker and its queue all have these members, and the data of the first day. */
  const expectMembers = async (...hosts: readonly DebianHost[]) => {
    await settle(...hosts);
    const addresses = hosts.map(({ address }) => address);
    const nodes = hosts.map((host) => `rabbit@ts0${site.hosts.indexOf(host) + 1}`);
    for (const host of hosts)
      for (const name of GROUPS)
        expect((await groupAt(host, name)).servers.map((each) => each.host)).to.have.members(addresses);
    const last = hosts.at(-1) ?? a;
    const { members, votingMembersCount } = await mongo(last, { replSetGetStatus: 1 });
    expect(members.map(({ name }: { name: string }) => name.split(':')[0])).to.have.members(addresses);
    expect(votingMembersCount).to.equal(hosts.length);
    expect(await mongo(last, { count: 'alerts' }, { database: 'app' })).to.include({ n: 500 });
    expect(JSON.parse(await last.run(broker('GET', 'nodes?columns=name')))).to.have.deep.members(
      nodes.map((name) => ({ name })),
    );
    const queue = await last.until(`${broker('GET', 'queues/%2F/backlog')} | grep '"messages":5,'`);
    expect(JSON.parse(queue).members).to.have.members(nodes);
  };

  it('starts from MongoDB and RabbitMQ clusters that have data, and require logins and TLS', async () => {
    await Promise.all([a, b, c].map((host) => host.run(`sh /mnt/prepare-node.sh ${host.address}`)));
    const anonymous = { login: '' };
    const members = [a, b, c].map(({ address }, _id) => ({ _id, host: `${address}:27017`, priority: _id ? 1 : 2 }));
    const succeeds = (command: object) => async () => (await mongo(a, command, anonymous))['ok'] === 1;
    await waitFor('a replica set', succeeds({ replSetInitiate: { _id: 'rs0', members } }), WAIT_MS);
    for (const host of [b, c])
      await host.run('rabbitmqctl stop_app; rabbitmqctl join_cluster rabbit@ts01; rabbitmqctl start_app');
    await waitFor('a first user', succeeds({ createUser: 'root', pwd: 'root-password', roles: ['root'] }), WAIT_MS);
    const roles = ['clusterMonitor', 'clusterManager', { role: 'read', db: 'local' }];
    await mongo(a, { createUser: 'quorate', pwd: 'documents-password', roles });
    const documents = Array.from({ length: 500 }, (_, n) => ({ n }));
    await mongo(a, { insert: 'alerts', documents }, { database: 'app' });
    const canary = '^quorate\\.canary\\.';
    const quorum = { durable: true, arguments: { 'x-queue-type': 'quorum' } };
    await a.run(`rabbitmqctl add_user app app-password; rabbitmqctl set_user_tags app administrator
      ${broker('PUT', 'permissions/%2F/app', { configure: '.*', write: '.*', read: '.*' })}
      ${broker('PUT', 'users/quorate', { password: 'broker-password', tags: 'monitoring' })}
      ${broker('PUT', 'permissions/%2F/quorate', { configure: canary, write: '^amq\\.default$', read: canary })}
      ${broker('PUT', 'queues/%2F/tasks', quorum)}
      ${broker('PUT', 'queues/%2F/backlog', quorum)}
      for n in 1 2 3 4 5; do ${publish('backlog', 'kept')}; done`);
    expect(await mongo(a, { replSetGetStatus: 1 }, anonymous).catch(String)).to.include('requires authentication');
  });

  it('deploys the profile, and shows every service of every node on each of them', async () => {
    await site.installQuorate();
    await deploy([a, b, c]);
    await expectMembers(a, b, c);
    await shows(b, 'broker', 'Members working: 3/3. 1 more may fail');
    await shows(b, 'documents', `${(await primary()).address} +master`);
  });

  it('serves the UI and processes tasks on all nodes at once', async () => {
    for (const host of [a, b, c]) {
      expect(await d.run(`${CURL} --tlsv1.3 https://${host.address}/`)).to.equal(host.address);
      await host.until(`${publish('tasks', 'first')}; journalctl -u core | grep 'done first'`);
    }
  });

  it('probes the private core through the UI, and shows it as unknown while the UI is down', async () => {
    expect((await a.attempt('curl http://10.0.0.6:8000/')).code).to.equal(7);
    await b.run('systemctl stop core');
    await shows(a, 'core', '10.0.0.6 +active .* unhealthy');
    await shows(a, 'ui', '10.0.0.6 +active .* ok');
    await b.run('systemctl stop nginx; systemctl start core');
    await shows(a, 'ui', '10.0.0.6 +active .* down \\(refused\\) +[0-9]+s');
    await shows(a, 'core', '10.0.0.6 +active .* unknown');
    await b.run('systemctl start nginx');
    await settle(a, b, c);
  });

  it('checks that the nodes reach each other, and prints firewall rules for the ports of all services', async () => {
    await a.until(`ts check cluster > checks || true; cat checks; grep -E '^PASS.*reaches every server' checks`);
    const { output } = await a.attempt('ts check cluster --firewall firewalld');
    for (const port of [443, 4369, 5671, 15_671, 25_672, 27_017])
      expect(output).to.include(`source address=10.0.0.7 port port=${port} `);
  });

  it('names a blocked port between the brokers, while their connections still work', async () => {
    await c.run(`nft 'add table ip t; add chain ip t in { type filter hook input priority 0; }'
      nft 'add rule ip t in ip saddr 10.0.0.6 tcp dport { 4369, 25672 } tcp flags == syn drop'`);
    const checks = await a.until(`ts check cluster > checks || true; cat checks; grep -q 'not 4369, 25672' checks`);
    expect(checks).to.match(/^FAIL +10.0.0.6\b.*cannot reach the server 10.0.0.7:25672/m);
    await c.run('nft delete table ip t');
  });

  it('refuses to erase the queues of a new node, or to add a MongoDB that is down', async () => {
    await d.run(`sh /mnt/prepare-node.sh ${d.address}`);
    await deploy([d], (text) => text.replace('10.0.0.7]', '10.0.0.7, 10.0.0.8]'));
    const asGuest = (method: string) => broker(method, 'queues/%2F/own', {}).replace('app:app-password', 'guest:guest');
    await d.run(`${asGuest('PUT')}; systemctl stop mongod`);
    await d.until('curl -f http://10.0.0.8:8379/healthz');
    expect(await refusal('ts add host 10.0.0.8'))
      .to.include('rabbit@ts04 has queues')
      .and.include('10.0.0.8:27017 cannot join');
    for (const name of ['broker', 'documents']) expect((await groupAt(a, name)).servers).to.have.length(3);
    await d.run(`${asGuest('DELETE')}; systemctl start mongod`);
    await d.until('ss -ltn | grep :27017');
  });

  it('refuses to add a MongoDB that it cannot check for data', async () => {
    const output = await refusal('ts add host 10.0.0.8 --group documents');
    expect(output).to.include('may have data');
    const advice = advised('install quorate KEYFILE', output);
    await onEach([c, d], advice.replace('KEYFILE', '/etc/mongod.key'));
  });

  it('adds a node to all clusters with one command, without restarting the others', async () => {
    const pids = () => Promise.all([a, b, c].map((host) => pidOf(host, `quorated ${SERVICES}`)));
    const earlier = await pids();
    await a.run('ts add host 10.0.0.8');
    await expectMembers(a, b, c, d);
    await b.run('ts add host 10.0.0.8');
    expect(await pids()).to.deep.equal(earlier);
  });

  it('refuses to remove a node that has the only copy of a queue, even in a hidden virtual host', async () => {
    await c.run(`${broker('PUT', 'vhosts/other', {})}; ${broker('PUT', 'queues/other/single', { durable: true })}`);
    await a.run(advised('rabbitmqctl set_permissions', await refusal('ts remove host 10.0.0.7')));
    expect(await refusal('ts remove host 10.0.0.7')).to.include('would stop or lose messages: other/single');
    await c.run(broker('DELETE', 'vhosts/other'));
    await expectMembers(a, b, c, d);
  });

  it('removes the node of the primary from all clusters and all tables with one command', async () => {
    await a.until('ts switchover 10.0.0.7 --group documents', WAIT_MS);
    await a.run('ts remove host 10.0.0.7');
    await expectMembers(a, b, d);
    await c.run(`systemctl stop quorated ${SERVICES}`);
  });

  it('upgrades node by node, with the primary last, while the others accept messages', async () => {
    const last = await primary();
    const other = 'ssh $(test $1 = 10.0.0.5 && echo 10.0.0.6 || echo 10.0.0.5)';
    await a.run(`cat > /mnt/publish <<'END'\n${publish('tasks', 'meanwhile')}\nEND
      cat > upgrade <<'END'
      ssh $1 systemctl stop ${SERVICES}
      ${other} sh /mnt/publish
      ssh $1 'printf 2 > /etc/core-version; systemctl start ${SERVICES}'\nEND`);
    const maintained = (await runLong('ts rolling -- sh -e upgrade {host}')).match(/(?<=^Maintaining )[\d.]+/gm);
    expect([maintained?.length, maintained?.at(-1)]).to.deep.equal([3, last.address]);
    expect(await onEach([a, b, d], `${CURL} https://127.0.0.1/api/health`)).to.deep.equal(['2', '2', '2']);
    await expectMembers(a, b, d);
  });

  it('upgrades with a full stop, so that two versions never run side by side', async () => {
    await a.run(`cat > upgrade <<'END'
      for host in 5 6 8; do test "$(${CURL} https://10.0.0.$host/api/health)" != 2; done
      ssh $1 'printf 3 > /etc/core-version; systemctl start --no-block ${SERVICES}'\nEND`);
    await runLong(`ts rolling --full-stop 'ssh {host} systemctl stop ${SERVICES}' -- sh -e upgrade {host}`);
    expect(await onEach([a, b, d], `${CURL} https://127.0.0.1/api/health`)).to.deep.equal(['3', '3', '3']);
    await expectMembers(a, b, d);
  });

  it('stops serving without a majority, and recovers without a command', async () => {
    // RabbitMQ sometimes hangs when it rejoins. The profile then restarts it, but only after five minutes.
    await a.run(`sed -i '/restart, rabbitmq/s/5m/30s/' /etc/quorate/quorate.yaml; systemctl reload quorated`);
    await settle(a);
    site.partition([a], [b, d]);
    await shows(a, 'broker', '10.0.0.5 +active .* paused');
    await shows(a, 'documents', 'No server claims to be master');
    await shows(b, 'broker', 'does not see rabbit@ts01 running');
    await shows(b, 'documents', '10.0.0.[68] +master .* ok');
    await b.until(publish('tasks', 'majority'));
    site.heal();
    await expectMembers(a, b, d);
  });

  it('restarts a broker that hangs in its start, while its peers list it as running', async () => {
    const pid = await pidOf(a, 'rabbitmq-server');
    await a.run(`rabbitmqctl stop_app; rabbitmqctl eval 'mnesia:start().'`);
    await shows(a, 'broker', '10.0.0.5 +active .* paused');
    await expectMembers(a, b, d);
    expect(await pidOf(a, 'rabbitmq-server')).to.not.equal(pid);
  });

  it('restarts a MongoDB member that is neither PRIMARY nor SECONDARY for long', async () => {
    const stuck = (await primary()) === d ? b : d;
    await stuck.run(`sed -i '/restart, mongod/s/5m/20s/' /etc/quorate/quorate.yaml; systemctl reload quorated`);
    const pid = await pidOf(stuck, 'mongod');
    await mongo(stuck, { replSetMaintenance: true });
    await a.until(`ts history --group documents | grep 'was restarted, because it was stuck'`, WAIT_MS);
    await settle(a);
    expect(await pidOf(stuck, 'mongod')).to.not.equal(pid);
  });

  it('restarts a core whose worker was lost in a long outage of the broker', async () => {
    await a.run(`sed -i '/restart, core/s/5m/10s/' /etc/quorate/quorate.yaml; systemctl reload quorated`);
    const pid = await pidOf(a, 'core');
    await onEach([a, b], 'rabbitmqctl stop_app');
    await shows(a, 'broker', '2 must work');
    await a.run('sleep 15');
    expect(await pidOf(a, 'core')).to.equal(pid);
    await onEach([a, b], 'rabbitmqctl start_app');
    await a.until(`ts history --group core | grep 'was restarted, because broker was down'`, WAIT_MS);
    await a.until(`${publish('tasks', 'again')}; journalctl -u core | grep 'done again'`);
    await settle(a, b, d);
  });

  it('replaces a node that has lost its power with the one that was removed', async () => {
    await c.run(`rm -r /var/lib/mongod/* /var/lib/rabbitmq/mnesia/*; systemctl start quorated ${SERVICES}`);
    await d.powerOff();
    for (const name of ['broker', 'documents']) await shows(a, name, '10.0.0.8 .* down');
    await shows(a, 'broker', 'does not see rabbit@ts04 running');
    await shows(a, 'documents', '10.0.0.[56] +master .* ok');
    await runLong('ts replace host 10.0.0.8 10.0.0.7');
    await expectMembers(a, b, c);
  });

  /** For a command that may outlast the limit of `run`. */
  async function runLong(script: string): Promise<string> {
    await a.run(`rm -f status; (set +e; ${script}; echo $? > status) > output 2>&1 &`);
    await a.until('cat output; test -s status', 800_000);
    return a.run('cat output; exit $(cat status)');
  }
});
