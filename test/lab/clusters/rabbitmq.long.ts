import { expect } from 'chai';
import { explainFailures, Fleet, HOSTS, type GroupKeys } from '../../kit/fleet/fleet.js';
import { RabbitCluster } from '../../kit/fleet/rabbit-cluster.js';
import { startWebMembers } from '../../kit/fleet/web-members.js';
import { readText } from '../../kit/source/source-tree.js';
import { advised, awaitAdvised } from '../../kit/suggested-commands.js';
import { waitFor } from '../../kit/wait-for.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { pause, systemTimers } from '../../../src/platform/timers.js';

const GROUP = 'broker';
const SETTINGS = { check_interval: '2s', cluster_name: 'exchange', path_prefix: '/mq' };
const TIMEOUT_MS = 90_000;

describe('a real cluster of RabbitMQ', () => {
  let fleet: Fleet;
  let rabbit: RabbitCluster;
  let broker: GroupKeys;
  before(async () => {
    rabbit = new RabbitCluster((fleet = new Fleet('namespaces')), SETTINGS.path_prefix);
    await rabbit.start();
    await rabbit.declare(1, 'orders', 'quorum');
    await startWebMembers(fleet, 80);
    broker = { ...rabbit.group(), rabbitmq: SETTINGS };
    await fleet.startMonitors([broker]);
  });
  beforeEach(() => fleet.settle(GROUP, TIMEOUT_MS));
  explainFailures(() => fleet);
  after(() => fleet?.close());

  it('shows all nodes as active, and serves load balancer checks', async () => {
    await fleet.shows(1, GROUP, /(?:\.\d active - - ok.*\n){3}\nMembers working: 3\/3. 1 more may fail/);
    for (const n of HOSTS) expect(await fleet.get(n, '/v2/ping/net/broker/se/')).to.equal('ok 200');
    await fleet.alerts([]);
  });

  it('is not ok while it accepts no new client', async () => {
    await rabbit.api(1, 'PUT', 'vhost-limits/%2F/max-connections', { value: 0 });
    await fleet.shows(1, GROUP, /(?:\.\d active - - canary fails.*\n){3}/);
    await rabbit.api(1, 'DELETE', 'vhost-limits/%2F/max-connections');
  });

  it('reports an alarm, which blocks the canary on all nodes', async () => {
    await rabbit.ctl(2, 'set_vm_memory_high_watermark', '0');
    await fleet.shows(
      1,
      GROUP,
      /^no-writes[^]*\.5 active - - blocked.*\n\.6 active - - memory alarm[^]*publishers are blocked on all nodes/,
    );
    expect(await fleet.table(1, GROUP)).to.not.include('health checks');
    await rabbit.ctl(2, 'set_vm_memory_high_watermark', '0.4');
  });

  it('reports a single-node queue and an unsynchronized mirror, and does not drain that node', async () => {
    await rabbit.declare(3, 'alone', 'classic');
    await rabbit.api(3, 'POST', 'exchanges/%2F/amq.default/publish', {
      properties: {},
      routing_key: 'alone',
      payload: 'x',
      payload_encoding: 'string',
    });
    await fleet.shows(1, GROUP, /These queues stop if one more node fails: alone/);
    await rabbit.api(3, 'PUT', 'policies/%2F/mirror', { pattern: '^alone$', definition: { 'ha-mode': 'all' } });
    await fleet.shows(3, GROUP, /mirrors that are not synchronised: alone/);
    const refused = await fleet.ts(1, 'drain', fleet.address(3));
    expect(refused.said).to.include('these queues would stop or lose messages: alone');
    expect(await fleet.table(3, GROUP)).to.not.include('health checks');
    await follow(
      1,
      advised('rabbitmqctl sync_queue VHOST NAME', await fleet.notes(3, GROUP)).replace('VHOST NAME', '/ alone'),
    );
    await fleet.settle(GROUP, TIMEOUT_MS);
    await rabbit.api(3, 'DELETE', 'queues/%2F/alone');
  });

  it('drains and undrains a node, and rebalances the leaders', async () => {
    expect((await fleet.ts(2, 'drain', fleet.address(1))).said).to.match(
      /maintenance mode; its clients and 1 queue leaders[^]*is safe to restart/,
    );
    await fleet.shows(2, GROUP, /\.5 active - - maintenance/);
    await waitFor('another leader', async () =>
      /"leader":"rabbit@10.0.0.[67]"/.test(await rabbit.api(2, 'GET', 'queues/%2F/orders')),
    );
    expect(await fleet.get(1, '/readiness?group=broker')).to.match(/503$/);
    await fleet.order(2, 'undrain', fleet.address(1));
    await fleet.settle(GROUP, TIMEOUT_MS);
    expect((await fleet.ts(2, 'rebalance', '--group', GROUP)).said).to.include('has started to rebalance');
  });

  it('shows a partitioned node as paused on its side, and recovers automatically', async () => {
    fleet.network?.cut(between([3], [1, 2]));
    await fleet.shows(
      1,
      GROUP,
      /^degraded[^]*\.7 active - - down[^]*No more may fail[^]*does not see rabbit@\.7 running/,
      TIMEOUT_MS,
    );
    await fleet.shows(3, GROUP, /^no-writes[^]*\.7 active - - paused/, TIMEOUT_MS);
    fleet.network?.cut([]);
  });

  it('does not take a node that hangs in its start for a drained one', async () => {
    await rabbit.ctl(3, 'stop_app');
    await fleet.shows(3, GROUP, /does not see rabbit@\.7 running/);
    await rabbit.ctl(3, 'eval', 'mnesia:start().');
    await fleet.shows(3, GROUP, /^(?![^]*does not see)[^]*\.7 active - - paused/);
    await rabbit.nodes.get(3)?.stop(TIMEOUT_MS);
    await rabbit.nodes.get(3)?.restart();
  });

  it('reports the queues that have no redundancy left when a node is killed', async () => {
    rabbit.nodes.get(2)?.kill('SIGKILL');
    await fleet.shows(
      1,
      GROUP,
      /\.6 active - - down \(refused\)[^]*These queues stop if one more node fails: orders/,
      TIMEOUT_MS,
    );
    expect((await fleet.ts(1, 'drain', fleet.address(1))).said).to.include('NOT safe to restart');
    expect(await fleet.table(1, GROUP)).to.not.include('health checks');
    await rabbit.nodes.get(2)?.restart();
  });

  async function startMonitorsWithTools(): Promise<void> {
    const tool_prefix = (n: number) => [...rabbit.environment(n), 'PATH=/usr/lib/rabbitmq/bin:/usr/bin'];
    await fleet.startMonitors((n) => [{ ...broker, rabbitmq: { ...SETTINGS, tool_prefix: tool_prefix(n) } }]);
  }

  it('takes back a node that has lost its data, by the steps that it prints', async () => {
    await startMonitorsWithTools();
    await rabbit.nodes.get(3)?.stop(TIMEOUT_MS);
    await fleet.exec(3, [
      'sh',
      '-ec',
      `cd ${fleet.home(3)}; rm -r rabbitmq; sed -i /^cluster_formation/d rabbitmq.conf`,
    ]);
    await rabbit.nodes.get(3)?.restart();
    await fleet.shows(3, GROUP, /\.7 active - - other members/, TIMEOUT_MS);
    const { said } = await fleet.ts(1, 'add', 'host', '10.0.0.7');
    expect(said).to.include('rabbitmqctl stop_app; ts remove host 10.0.0.7');
    await follow(3, advised('rabbitmqctl cluster_status', await fleet.notes(3, GROUP)));
    await follow(3, advised('rabbitmqctl stop_app', said));
    await fleet.order(3, 'remove', 'host', '10.0.0.7', '--group', GROUP);
    await follow(3, advised('rabbitmqctl start_app', said));
    await fleet.order(1, 'add', 'host', '10.0.0.7');
    await fleet.shows(3, GROUP, /^ok[^]*Members working: 3\/3/, TIMEOUT_MS);
  });

  it('removes a node with a stream and a single queue, and takes it back, by the advice of each refusal', async () => {
    const removal = async () => (await fleet.ts(1, 'remove', 'host', '10.0.0.7', '--group', GROUP, '--dry-run')).said;
    await fleet.startMonitors([{ ...broker, servers: [...fleet.addresses, '10.0.0.9'] }]);
    const withoutMonitor = async () => (await fleet.ts(1, 'add', 'host', '10.0.0.9', '--group', GROUP)).said;
    const join = await awaitAdvised('rabbitmqctl join_cluster', withoutMonitor);
    await startMonitorsWithTools();
    await fleet.settle(GROUP, TIMEOUT_MS);
    await rabbit.declare(1, 'events', 'stream');
    const ofStream = await awaitAdvised('rabbitmq-streams delete_replica VHOST NAME', removal);
    await follow(1, ofStream.replace('VHOST NAME', '/ events'));
    await rabbit.declare(3, 'single', 'classic');
    const forget = await awaitAdvised('rabbitmqctl forget_cluster_node', removal);
    await follow(3, advised('rabbitmqctl stop_app', await removal()));
    await follow(1, forget);
    await rabbit.api(1, 'DELETE', 'queues/%2F/events');
    await fleet.order(1, 'remove', 'host', '10.0.0.7', '--group', GROUP);
    const { said } = await fleet.ts(1, 'add', 'host', '10.0.0.7');
    await follow(3, `${advised('rabbitmqctl force_reset', said)}; ${advised('rabbitmqctl start_app', said)}`);
    await follow(3, `rabbitmqctl stop_app; ${join}; rabbitmqctl start_app`);
    await fleet.order(1, 'add', 'host', '10.0.0.7');
    await fleet.shows(3, GROUP, /^ok[^]*Members working: 3\/3/, TIMEOUT_MS);
  });

  it('says how to open the management port', async () => {
    await follow(2, 'rabbitmq-plugins disable rabbitmq_management');
    await follow(2, await awaitAdvised('rabbitmq-plugins enable rabbitmq_management', () => fleet.notes(2, GROUP)));
    await fleet.settle(GROUP, TIMEOUT_MS);
  });

  /** Runs commands of the guide, or advice from a message, on a node's host. */
  async function follow(n: number, commands: string): Promise<void> {
    const shell = [...rabbit.environment(n), 'PATH=/usr/lib/rabbitmq/bin:/usr/bin', 'sh', '-ec', commands];
    const { code, said } = await fleet.exec(n, shell);
    expect(code, said).to.equal(0);
  }

  it('can be watched with only the permissions in the guide', async () => {
    await rabbit.api(1, 'PUT', 'vhosts/old%20shop');
    await rabbit.api(1, 'PUT', 'users/watcher', { password: 'few rights', tags: '' });
    const grants = readText('docs/guides/rabbitmq.md').match(/^rabbitmqctl .*set_permissions .*$/gm) ?? [];
    await follow(1, grants.join('\n').replaceAll(' quorate ', ' watcher '));
    await fleet.startMonitors([{ ...broker, auth: { user: 'watcher', password: 'few rights' } }]);
    const tag = await awaitAdvised('rabbitmqctl set_user_tags USER monitoring', () => fleet.notes(1, GROUP));
    await follow(1, tag.replace('USER', 'watcher'));
    await fleet.settle(GROUP);
    await pause(systemTimers, 5000);
    expect(await fleet.table(1, GROUP)).to.match(/^ok\n/);
    expect((await fleet.ts(1, 'rebalance', '--group', GROUP)).said).to.include('needs the administrator tag');
  });

  it('warns of a hidden virtual host, and drains no node until its queues can be seen', async () => {
    await rabbit.api(1, 'PUT', 'vhosts/shop');
    await rabbit.api(3, 'PUT', 'queues/shop/orders', { durable: true });
    const refused = await fleet.ts(1, 'drain', fleet.address(3));
    expect(refused.said).to.include('these virtual hosts cannot be checked: shop').and.not.include('is safe');
    await fleet.ts(1, 'undrain', fleet.address(3));
    await fleet.shows(1, GROUP, /^degraded[^]*cannot be checked: shop/);
    await fleet.alerts(['QuorateProblem']);
    await follow(1, advised('rabbitmqctl set_permissions', refused.said));
    await fleet.shows(3, GROUP, /stop if one more node fails: shop\/orders/);
    expect((await fleet.ts(1, 'drain', fleet.address(3))).said).to.include('would stop or lose messages: shop/orders');
    await rabbit.api(3, 'DELETE', 'queues/shop/orders');
  });

  it("reports a virtual host that is down on one node, although the canary's works", async () => {
    const kill = `{ok, S} = rabbit_vhost_sup_sup:get_vhost_sup(<<"shop">>),
      exit(element(2, lists:keyfind(msg_store_persistent, 1, supervisor:which_children(S))), broken)`;
    await rabbit.ctl(
      2,
      'eval',
      `[begin catch (fun() -> ${kill} end)(), timer:sleep(700) end || _ <- lists:seq(1, 8)].`,
    );
    await fleet.shows(1, GROUP, /^degraded[^]*\.6 active - - vhost down[^]*these virtual hosts: shop/);
    await follow(2, advised('rabbitmqctl restart_vhost', await fleet.notes(1, GROUP)));
    await fleet.settle(GROUP, TIMEOUT_MS);
  });

  it('reports another name, other members, a wrong password, a wrong port and a failing canary', async () => {
    const cases = [
      [{ rabbitmq: { ...SETTINGS, cluster_name: 'orders' } }, /other cluster[^]*is named exchange, not orders/],
      [{ servers: fleet.addresses.slice(0, 2) }, /other members[^]*do not match the 2 servers/],
      [{ auth: { user: 'quorate', password: 'expired' } }, /wrong password/],
      [{ rabbitmq: { management_port: 80 } }, /other engine/],
      [{ rabbitmq: {} }, /other engine[^]*rabbitmq\.path_prefix/],
    ] as const;
    for (const n of [2, 3]) await fleet.monitors.get(n)?.stop(3000);
    for (const [keys, shown] of cases) {
      await fleet.startAlone([{ ...broker, ...keys }]);
      await fleet.shows(1, GROUP, shown);
      expect((await fleet.ts(1, 'rebalance')).said).to.include('E_ENGINE_OPERATION');
    }
    await fleet.startAlone([{ ...broker, rabbitmq: { ...SETTINGS, vhost: 'missing' } }]);
    await fleet.shows(1, GROUP, /canary fails[^]*A canary message failed on/);
  });
});
