import { expect } from 'chai';
import { blindSpot, concernsOf, queuesNeeding, removalProblem } from '../../../../src/engines/rabbitmq/findings.js';
import { hasStarted, type ClusterView, type Queue } from '../../../../src/engines/rabbitmq/management.js';

const NAMES = ['a', 'b', 'c'];
const EXPECTED = { servers: 3, names: NAMES, queues: /^orders/, user: 'quorate' };
const HEALTHY = { downVhosts: [], alarms: [], criticalQueues: [], unanswered: [] };
const QUORUM = { type: 'quorum', members: NAMES, online: NAMES };

function viewWith(queue: Partial<Queue>, own: Partial<ClusterView['nodes'][number]> = {}): ClusterView {
  const node = { running: true, uptime: 1, partitions: [], mem_alarm: false, disk_free_alarm: false, config_files: [] };
  const copies = { members: [], online: [], slave_nodes: [], synchronised_slave_nodes: [] };
  const plain = {
    name: 'orders',
    vhost: '/',
    type: 'classic',
    node: 'a',
    leader: '',
    exclusive: false,
    auto_delete: false,
  };
  return {
    kind: 'view',
    overview: { node: 'a', cluster_name: 'exchange', rabbitmq_version: '3.10.8' },
    nodes: NAMES.map((name) => ({ ...node, name, ...(name === 'a' ? own : {}) })),
    queues: [{ ...plain, ...copies, ...queue }],
    hiddenVhosts: [],
    health: HEALTHY,
  };
}

describe('the findings for a RabbitMQ cluster', () => {
  const rows: readonly [what: string, queue: Partial<Queue>, found: RegExp, isNeeded: boolean][] = [
    ['a quorum queue on three nodes', QUORUM, /^$/, false],
    ['a quorum queue with two of three', { ...QUORUM, online: ['a', 'b'] }, /stop if one more node fails/, true],
    ['a quorum queue with one of three', { ...QUORUM, online: ['a'] }, /are unavailable/, true],
    ['a classic queue', {}, /stop if one more node fails/, true],
    ['a transient queue', { name: 'scratch' }, /^$/, false],
    ['an exclusive queue', { exclusive: true }, /^$/, false],
    ['a synchronized mirror', { slave_nodes: ['b'], synchronised_slave_nodes: ['b'] }, /^$/, false],
    ['a mirror that is behind', { slave_nodes: ['b'] }, /not synchronised/, true],
  ];
  for (const [what, queue, found, isNeeded] of rows) {
    it(`evaluate ${what}`, () => {
      expect(
        concernsOf(viewWith(queue), EXPECTED)
          .map(({ text }) => text)
          .join(),
      ).to.match(found);
      expect(queuesNeeding(viewWith(queue), EXPECTED.queues, 'a')).to.equal(isNeeded ? 'orders' : null);
    });
  }

  it('let a node leave only if every lasting queue and a majority survive', () => {
    for (const queue of [QUORUM, { exclusive: true }, { node: 'b' }, { synchronised_slave_nodes: ['b'] }])
      expect(removalProblem(viewWith(queue), 'a')).to.equal(null);
    for (const queue of [{ name: 'scratch' }, { slave_nodes: ['b'] }, { ...QUORUM, online: ['a', 'b'] }])
      expect(removalProblem(viewWith(queue), 'a')).to.include('would stop or lose messages');
    expect(removalProblem(viewWith({}, { running: false }), 'a')).to.include('would stop or lose messages');
    expect(removalProblem(viewWith({ ...QUORUM, type: 'stream' }), 'a')).to.include('delete_replica');
    expect(removalProblem(viewWith(QUORUM, { running: false }), 'b')).to.include('no majority');
  });

  for (const [what, view, found] of [
    ['a hidden virtual host', { ...viewWith(QUORUM), hiddenVhosts: ["a'b"] }, `-p 'a'\\''b' quorate '' '' ''`],
    [
      'a health check without an answer',
      { ...viewWith(QUORUM), health: { ...HEALTHY, unanswered: ['alarms'] } },
      'alarms',
    ],
    ['a queue whose replicas are unknown', viewWith({ type: 'quorum' }), 'replicas of these queues: orders'],
  ] as const) {
    it(`do not take ${what} for a healthy cluster`, () => {
      expect(blindSpot(view, 'quorate')).to.include(found);
      expect(concernsOf(view, EXPECTED)[0]?.text).to.include(found);
    });
  }

  it('give a new queue time to get its statistics', () => {
    expect(concernsOf(viewWith({ type: 'quorum' }), EXPECTED, viewWith({ name: 'older' }))).to.deep.equal([]);
  });

  it("believe a node's own health checks, even if the statistics show nothing", () => {
    const criticalQueues = ['orders', 'scratch'].map((name) => ({ name, vhost: 'shop' }));
    const health = { ...HEALTHY, criticalQueues, alarms: [{ node: 'a', resource: 'disk' }], downVhosts: ['shop'] };
    const view = { ...viewWith(QUORUM), health };
    expect(concernsOf(view, EXPECTED).map(({ word }) => word)).to.deep.equal(['disk alarm', 'vhost down']);
    expect(queuesNeeding(view, EXPECTED.queues, 'a', health)).to.equal('shop/orders');
  });

  it('name the nodes from which a node is partitioned', () => {
    const [concern] = concernsOf(viewWith(QUORUM, { partitions: ['c'] }), EXPECTED);
    expect(`${concern?.word}: ${concern?.text}`).to.match(/^partitioned: a is partitioned from c/);
  });
});

describe('a RabbitMQ node as its peers list it', () => {
  it('has started once it is running and has statistics', () => {
    const verdicts = [{}, { uptime: null }, { running: false }].map((own) => hasStarted(viewWith({}, own), 'a'));
    expect(verdicts).to.deep.equal([true, false, false]);
  });

  it('has started once it is running, if no node collects statistics', () => {
    const view = viewWith({});
    expect(hasStarted({ ...view, nodes: view.nodes.map((node) => ({ ...node, uptime: null })) }, 'a')).to.equal(true);
  });
});
