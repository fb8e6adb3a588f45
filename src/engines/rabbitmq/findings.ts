// Derives problems from one node's view of the cluster: membership, partitions, alarms and queue redundancy.

import { majorityOf, type Concern } from '../../../sentinel/index.js';
import { shellWord } from '../../platform/values/shell-word.js';
import type { ClusterView, Health, Queue } from './management.js';

/** What the configuration and the other nodes imply about the cluster. */
export interface Expectation {
  readonly servers: number;
  /** Names of the nodes that have responded at the group's addresses. */
  readonly names: readonly string[];
  /** Matches the queues that must survive the loss of a node. */
  readonly queues: RegExp;
  /** The monitor's user. */
  readonly user: string;
}

/** `before` is the previous view. A queue that was not in it may be too new to have statistics. */
export function concernsOf(
  view: ClusterView,
  expected: Expectation,
  before: ClusterView | null = view,
): readonly Concern[] {
  const known = new Set(before?.queues.map(queueName));
  const lasting = view.queues.filter((queue) => isUnmeasured(queue) && known.has(queueName(queue)));
  const unseen = blindSpot({ ...view, queues: lasting }, expected.user);
  const members = membersProblem(view, expected);
  const queues = queueProblems(copiesOf(view, expected.queues));
  return [
    ...(members === null ? [] : [{ word: 'other members', text: members }]),
    ...ownConcerns(view),
    ...(unseen === null ? [] : [{ word: null, text: `Drains are refused, because ${unseen}` }]),
    ...queues.map((text) => ({ word: null, text })),
  ];
}

/**
 * What the view lacks, and how to reveal it; null if it is complete. Without that part, nothing shows that a node can be
 * spared, so everything that stops a node asks here first.
 */
export function blindSpot({ overview, hiddenVhosts, health, queues }: ClusterView, user: string): string | null {
  const [hidden] = hiddenVhosts.toSorted();
  if (hidden !== undefined) {
    const grant = `rabbitmqctl set_permissions -p ${shellWord(hidden)} ${shellWord(user)} '' '' ''`;
    return `the queues of these virtual hosts cannot be checked: ${listOf(hiddenVhosts)}. For each, run a command like: ${grant}`;
  }
  if (health.unanswered.length > 0)
    return `${overview.node} does not answer its health checks ${listOf(health.unanswered)}. Check its log`;
  const unmeasured = queues.filter(isUnmeasured).map(queueName);
  return unmeasured.length === 0
    ? null
    : `RabbitMQ does not report the replicas of these queues: ${listOf(unmeasured)}. Unless they are new, enable its statistics, or start their nodes`;
}

/** Statistics for a new queue take a few seconds to appear. */
function isUnmeasured({ type, members, exclusive }: Queue): boolean {
  return ['quorum', 'stream'].includes(type) && members.length === 0 && !exclusive;
}

/** Null if the cluster's members match the configured servers. */
export function membersProblem({ overview, nodes }: ClusterView, expected: Expectation): string | null {
  const names = nodes.map(({ name }) => name).toSorted();
  if (names.length === expected.servers && expected.names.every((name) => names.includes(name))) return null;
  return `The cluster of ${overview.node} has the nodes ${listOf(names)}, which do not match the ${expected.servers} servers of the group. Compare servers with rabbitmqctl cluster_status`;
}

/** The queues that would stop, or lose messages, without the node; null if there are none. `own` is its own verdict. */
export function queuesNeeding(view: ClusterView, pattern: RegExp, node: string, own?: Health): string | null {
  const needing = copiesOf(view, pattern).filter(
    ({ inSync, needed }) => inSync.includes(node) && inSync.length <= needed,
  );
  const transient = new Set(view.queues.filter((queue) => queue.exclusive || queue.auto_delete).map(queueName));
  const critical = (own?.criticalQueues ?? []).filter(({ name }) => pattern.test(name)).map(queueName);
  const names = new Set([...needing.map(({ name }) => name), ...critical.filter((name) => !transient.has(name))]);
  return names.size === 0 ? null : listOf([...names]);
}

/** Also without statistics, in which case only the health check reports it. */
export function hasAlarm({ nodes, health }: ClusterView, node: string, resource: 'memory' | 'disk'): boolean {
  const flag = resource === 'memory' ? 'mem_alarm' : 'disk_free_alarm';
  return (
    nodes.some((each) => each.name === node && each[flag]) ||
    health.alarms.some((each) => each.node === node && each.resource === resource)
  );
}

/** Why the node cannot leave for good; null if it can. Every lasting queue counts, even one that may stop in a drain. */
export function removalProblem({ nodes, queues }: ClusterView, leaving: string): string | null {
  const left = nodes.filter(({ name, running }) => running && name !== leaving).map(({ name }) => name);
  // The node stops before it is forgotten, and a minority would pause in between.
  if (left.length < majorityOf(nodes.length))
    return `${left.length} of ${nodes.length} nodes would be running, which is no majority: start or add a node first`;
  const lost = queues.filter(({ exclusive, auto_delete, node, members, online, synchronised_slave_nodes: mirrors }) => {
    if (exclusive || auto_delete) return false;
    if (members.length === 0) return node === leaving && !mirrors.some((mirror) => left.includes(mirror));
    const copies = (online.length > 0 ? online : members).filter((member) => left.includes(member));
    return members.includes(leaving) && copies.length < majorityOf(members.length - 1);
  });
  if (lost.length > 0)
    return `these queues would stop or lose messages: ${listOf(lost.map(queueName))}. Replicate or delete them first, or give them up: run rabbitmqctl stop_app on that node, and rabbitmqctl forget_cluster_node ${leaving} on another`;
  const streams = queues.filter(({ type, members }) => type === 'stream' && members.includes(leaving));
  return streams.length === 0
    ? null
    : `these streams have a replica on ${leaving}: ${listOf(streams.map(queueName))}. For each, first run: rabbitmq-streams delete_replica --vhost VHOST NAME ${leaving}`;
}

/** Counts the replicated queues that the node leads. */
export function leadersOn({ queues }: ClusterView, node: string): number {
  const isReplicated = ({ members, slave_nodes }: Queue): boolean => members.length > 1 || slave_nodes.length > 0;
  return queues.filter((queue) => isReplicated(queue) && (queue.leader || queue.node) === node).length;
}

function ownConcerns(view: ClusterView): readonly Concern[] {
  const {
    overview: { node },
    nodes,
    health: { downVhosts },
  } = view;
  const own = nodes.find(({ name }) => name === node);
  if (own === undefined) return [];
  const alarm = (what: string, advice: string) => ({
    word: `${what} alarm`,
    text: `${node} has a ${what} alarm, so publishers are blocked on all nodes. ${advice}`,
    stopsWrites: true as const,
  });
  const partition = `${node} is partitioned from ${listOf(own.partitions)}. Choose the side that you trust, and restart the nodes of the other side`;
  const restart = `rabbitmqctl restart_vhost -p ${shellWord(downVhosts[0] ?? '')}`;
  const down = `${node} refuses the clients of these virtual hosts: ${listOf(downVhosts)}. Check its log, and for each, run there: ${restart}`;
  const missing = nodes.filter(({ running }) => !running).map(({ name }) => name);
  return [
    ...(own.partitions.length > 0 ? [{ word: 'partitioned', text: partition }] : []),
    ...(hasAlarm(view, node, 'memory')
      ? [alarm('memory', 'Consume or purge queues, or raise vm_memory_high_watermark')]
      : []),
    ...(hasAlarm(view, node, 'disk') ? [alarm('disk', 'Free up disk space')] : []),
    ...(downVhosts.length > 0 ? [{ word: 'vhost down', text: down, stopsWrites: true as const }] : []),
    ...(missing.length > 0 ? [{ word: null, text: `${node} does not see ${listOf(missing)} running` }] : []),
  ];
}

/** The replicas of one queue. */
interface Copies {
  readonly name: string;
  /** The running nodes that have all messages, and how many of them the queue needs. */
  readonly inSync: readonly string[];
  readonly needed: number;
  readonly hasLateMirror: boolean;
}

function copiesOf({ queues, nodes }: ClusterView, pattern: RegExp): readonly Copies[] {
  const running = new Set(nodes.filter((node) => node.running).map(({ name }) => name));
  const lasting = queues.filter(({ name, exclusive, auto_delete }) => !exclusive && !auto_delete && pattern.test(name));
  return lasting.flatMap(({ name, vhost, type, node, members, online, slave_nodes, synchronised_slave_nodes }) => {
    const isClassic = type === 'classic';
    if (!isClassic && members.length === 0) return [];
    const holders = isClassic ? [node, ...synchronised_slave_nodes] : online.length > 0 ? online : members;
    return {
      name: queueName({ vhost, name }),
      inSync: holders.filter((holder) => running.has(holder)),
      needed: isClassic ? 1 : majorityOf(members.length),
      hasLateMirror: slave_nodes.some((mirror) => !synchronised_slave_nodes.includes(mirror)),
    };
  });
}

function queueProblems(queues: readonly Copies[]): readonly string[] {
  const problems: readonly (readonly [matches: (queue: Copies) => boolean, what: string, advice: string])[] = [
    [
      ({ inSync, needed }) => inSync.length < needed,
      'are unavailable because too few of their nodes are running',
      'Start those nodes',
    ],
    [
      ({ inSync, needed }) => inSync.length === needed,
      'stop if one more node fails',
      'Start their missing nodes, add replicas, or exclude them from rabbitmq.queues',
    ],
    [
      ({ hasLateMirror }) => hasLateMirror,
      'have mirrors that are not synchronised',
      'For each, run: rabbitmqctl sync_queue --vhost VHOST NAME',
    ],
  ];
  return problems.flatMap(([matches, what, advice]) => {
    const names = queues.filter(matches).map(({ name }) => name);
    return names.length === 0 ? [] : `These queues ${what}: ${listOf(names)}. ${advice}`;
  });
}

function queueName({ vhost, name }: Pick<Queue, 'vhost' | 'name'>): string {
  return vhost === '/' ? name : `${vhost}/${name}`;
}

const MAX_NAMES = 7;

function listOf(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ' and more' : '';
  return `${names.toSorted().slice(0, MAX_NAMES).join(', ')}${more}`;
}
