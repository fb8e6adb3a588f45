// Adds and removes one node of a cluster, together with its replicas of the quorum queues.

import { hostOf, type ServerId } from '../../../sentinel/index.js';
import {
  identifyMember,
  waitingStep,
  type ClusterMember,
  type MemberChange,
  type MemberStep,
} from '../contract/members.js';
import { blindSpot, removalProblem } from './findings.js';
import type { ClusterView } from './management.js';
import type { Cluster } from './node.js';
import type { Reporter } from './steering.js';
import { nodeArgument, runTool, type ToolCall } from './tools.js';

const TOOL_TIMEOUT_MS = 600_000;

export async function planMembers(cluster: Cluster, { kind, server }: MemberChange): Promise<readonly MemberStep[]> {
  const plan = new Plan(cluster, server);
  const reporter = await plan.reporter();
  const members = reporter.view.nodes.map(({ name, running }) => ({ name, isUp: running }));
  const member = identifyMember(server, cluster.nodes, members);
  if (kind === 'remove') return member === null ? [] : plan.removal(reporter, member);
  return member === null ? plan.addition(reporter.view) : plan.completion(reporter.view, member);
}

/** Prints, for example, `{rabbit@db8,1,0}`: the name, the size of its cluster, and its queues or `stopped`. */
const INSPECT =
  'case rabbit:is_running() of true -> {node(), length(rabbit_nodes:all()), rabbit_amqqueue:count()}; false -> {node(), 1, stopped} end.';

class Plan {
  readonly #cluster: Cluster;
  readonly #server: ServerId;

  constructor(cluster: Cluster, server: ServerId) {
    this.#cluster = cluster;
    this.#server = server;
  }

  /** Another node with its present view. The server's own may be that of a different cluster. */
  async reporter(): Promise<Reporter> {
    const nodes = [...this.#cluster.nodes];
    await Promise.all(nodes.map(([, node]) => node.refresh()));
    const seeing = nodes.flatMap(([server, node]) =>
      server === this.#server || node.freshView === null ? [] : [{ node, view: node.freshView }],
    );
    if (seeing.some(({ view }) => view.nodes.some(({ partitions }) => partitions.length > 0)))
      throw new Error('the cluster is partitioned');
    if (seeing[0] === undefined) throw new Error('no other node reports the cluster status');
    return seeing[0];
  }

  async addition(view: ClusterView): Promise<readonly MemberStep[]> {
    // The new node counts before it runs, so the others could find themselves in a minority.
    const stopped = view.nodes.find(({ running }) => !running);
    if (stopped !== undefined) throw new Error(`${stopped.name} is not running: start or remove it first`);
    const seed = nodeArgument(view.overview.node);
    const name = await this.#emptyLocalNode(seed);
    const join = async (): Promise<void> => {
      await this.#run('rabbitmqctl', name, 'stop_app');
      try {
        await this.#run('rabbitmqctl', name, 'join_cluster', seed);
      } finally {
        await this.#run('rabbitmqctl', name, 'start_app');
      }
    };
    return [{ text: `joining ${name} to ${seed}`, run: join }, ...this.#growth(name)];
  }

  /** What an interrupted addition has left undone. */
  async completion(view: ClusterView, { name, isUp }: ClusterMember): Promise<readonly MemberStep[]> {
    const own = isUp ? null : await this.#inspect(name);
    if (own?.size === '1' && own.queues !== 'stopped') {
      throw new Error(
        `${name} has lost its data and runs alone, but the cluster still lists it. On its host, run: rabbitmqctl stop_app; ts remove host ${hostOf(this.#server)} --group GROUP; rabbitmqctl start_app. Then add it again`,
      );
    }
    const start = { text: `starting ${name}`, run: () => this.#run('rabbitmqctl', name, 'start_app') };
    return [...(isUp ? [] : [start]), ...(this.#hasReplicas(view, name) ? [] : this.#growth(name))];
  }

  removal(reporter: Reporter, { name, isUp }: ClusterMember): readonly MemberStep[] {
    requireRemovable(reporter, name);
    const [other, leaving] = [reporter.view.overview.node, nodeArgument(name)];
    const text = `removing the queue replicas of ${name}`;
    // The tool succeeds even if it fails for some queues.
    const isShrunk = async () => (await this.reporter()).view.queues.every(({ members }) => !members.includes(name));
    const forget = async (): Promise<void> => {
      requireRemovable(await this.reporter(), name);
      if (isUp) await this.#run('rabbitmqctl', name, 'stop_app');
      await this.#run('rabbitmqctl', other, 'forget_cluster_node', leaving);
    };
    return [
      { text, run: () => this.#run('rabbitmq-queues', other, 'shrink', leaving) },
      waitingStep(this.#cluster.timers, text, () => isShrunk().catch(() => false)),
      { text: `removing ${name} from the cluster`, run: forget },
    ];
  }

  /** Joining erases a node. It lacks the monitor's user until then, so only the tools on its host can inspect it. */
  async #emptyLocalNode(seed: string): Promise<string> {
    const host = hostOf(this.#server);
    if (host !== this.#cluster.address)
      throw new Error(
        `only a monitor on ${host} can join its node: add that host, or erase and join the node there: rabbitmqctl stop_app; rabbitmqctl join_cluster ${seed}; rabbitmqctl start_app`,
      );
    const { name, size, queues } = await this.#inspect('');
    if (queues === 'stopped')
      throw new Error(
        `${name} is stopped: run rabbitmqctl start_app there. If it was removed, first run rabbitmqctl force_reset`,
      );
    if (size !== '1') throw new Error(`${name} belongs to another cluster: remove it from that one first`);
    if (queues !== '0') throw new Error(`${name} has queues, which joining would erase: move or delete them first`);
    return name;
  }

  async #inspect(node: string) {
    const output = await this.#run('rabbitmqctl', node, 'eval', INSPECT);
    const [, name, size, queues] = /\{'?([^',]+)'?,\s*(\d+),\s*(\w+)\}/.exec(output) ?? [];
    if (name === undefined) throw new Error(`rabbitmqctl does not describe the node on ${hostOf(this.#server)}`);
    return { name, size, queues };
  }

  #growth(name: string): readonly MemberStep[] {
    const { settings, timers } = this.#cluster;
    const text = `adding queue replicas on ${name}`;
    const args = ['grow', nodeArgument(name), 'all', `--queue-pattern=${settings.queues}`];
    const isGrown = async () => this.#hasReplicas((await this.reporter()).view, name);
    return [
      { text, run: () => this.#run('rabbitmq-queues', name, ...args) },
      waitingStep(timers, text, () => isGrown().catch(() => false)),
    ];
  }

  #hasReplicas({ queues }: ClusterView, node: string): boolean {
    const pattern = new RegExp(this.#cluster.settings.queues);
    return queues.every(({ type, name, online }) => type !== 'quorum' || !pattern.test(name) || online.includes(node));
  }

  #run(tool: ToolCall['tool'], node: string, ...args: readonly string[]): Promise<string> {
    return runTool(this.#cluster, { tool, node, args, timeoutMs: TOOL_TIMEOUT_MS });
  }
}

function requireRemovable({ node, view }: Reporter, name: string): void {
  const problem = blindSpot(view, node.expectation().user) ?? removalProblem(view, name);
  if (problem !== null) throw new Error(problem);
}
