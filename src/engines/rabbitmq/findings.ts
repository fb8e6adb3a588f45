// Derives problems from one node's view of the cluster: membership, partitions, alarms and queue redundancy.

import { majorityOf, type Concern } from '../../../sentinel/index.js';
import type { ClusterView, Queue } from './management.js';

/** What the configuration and the other nodes imply about the cluster. */
export interface Expectation {
  readonly servers: number;
  /** Names of the nodes that have responded at the group's addresses. */
  readonly names: readonly string[];
  /** Matches the queues that must survive the loss of a node. */
  readonly queues: RegExp;
}

export function concernsOf(view: ClusterView, expected: Expectation): readonly Concern[] {
  const members = membersProblem(view, expected);
  const queues = queueProblems(copiesOf(view, expected.queues));
  return [
    ...(members === null ? [] : [{ word: 'other members', text: members }]),
    ...ownConcerns(view),
    ...queues.map((text) => ({ word: null, text })),
  ];
}

/** Null if the cluster's members match the configured servers. */
export function membersProblem({ overview, nodes }: ClusterView, expected: Expectation): string | null {
  const names = nodes.map(({ name }) => name).toSorted();
  if (names.length === expected.servers && expected.names.every((name) => names.includes(name))) return null;
  return `The cluster of ${overview.node} has the nodes ${listOf(names)}, which do not match the ${expected.servers} servers of the group. Compare servers with rabbitmqctl cluster_status`;
}

/** The queues that would stop, or lose messages, without the node; null if there are none. */
export function queuesNeeding(view: ClusterView, pattern: RegExp, node: string): string | null {
  const needing = copiesOf(view, pattern).filter(
    ({ inSync, needed }) => inSync.includes(node) && inSync.length <= needed,
  );
  return needing.length === 0 ? null : listOf(needing.map(({ name }) => name));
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
    return `these queues would stop or lose messages: ${listOf(lost.map(queueName))}. Replicate or delete them first, or give them up with rabbitmqctl forget_cluster_node ${leaving}`;
  const streams = queues.filter(({ type, members }) => type === 'stream' && members.includes(leaving));
  return streams.length === 0
    ? null
    : `these streams have a replica on ${leaving}: ${listOf(streams.map(queueName))}. Run rabbitmq-streams delete_replica first`;
}

/** Counts the replicated queues that the node leads. */
export function leadersOn({ queues }: ClusterView, node: string): number {
  const isReplicated = ({ members, slave_nodes }: Queue): boolean => members.length > 1 || slave_nodes.length > 0;
  return queues.filter((queue) => isReplicated(queue) && (queue.leader || queue.node) === node).length;
}

function ownConcerns({ overview: { node }, nodes }: ClusterView): readonly Concern[] {
  const own = nodes.find(({ name }) => name === node);
  if (own === undefined) return [];
  const alarm = (what: string, advice: string) => ({
    word: `${what} alarm`,
    text: `${node} has a ${what} alarm, so publishers are blocked on all nodes. ${advice}`,
    stopsWrites: true as const,
  });
  const partition = `${node} is partitioned from ${listOf(own.partitions)}. Choose the side that you trust, and restart the nodes of the other side`;
  const missing = nodes.filter(({ running }) => !running).map(({ name }) => name);
  return [
    ...(own.partitions.length > 0 ? [{ word: 'partitioned', text: partition }] : []),
    ...(own.mem_alarm ? [alarm('memory', 'Consume or purge queues, or raise vm_memory_high_watermark')] : []),
    ...(own.disk_free_alarm ? [alarm('disk', 'Free up disk space')] : []),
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
    // Statistics for a new queue take a few seconds to appear.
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
    [({ hasLateMirror }) => hasLateMirror, 'have mirrors that are not synchronised', 'Run rabbitmqctl sync_queue'],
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
