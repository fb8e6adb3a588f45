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
      name: vhost === '/' ? name : `${vhost}/${name}`,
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

const MAX_NAMES = 7;

function listOf(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ' and more' : '';
  return `${names.toSorted().slice(0, MAX_NAMES).join(', ')}${more}`;
}
