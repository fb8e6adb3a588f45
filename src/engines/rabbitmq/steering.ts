import type { ServerId } from '../../../sentinel/index.js';
import { runToEnd } from '../../platform/processes/run-command.js';
import type { Steering } from '../contract/engine.js';
import { leadersOn, membersProblem, queuesNeeding } from './findings.js';
import type { ClusterView } from './management.js';
import type { Cluster, RabbitNode } from './node.js';

const UPGRADE = ['/usr/lib/rabbitmq/bin/rabbitmq-upgrade'];
const TIMEOUT_MS = 45_000;

/** Drains a node by RabbitMQ's own maintenance mode, and lets the cluster spread its leaders. */
export function steerRabbitmq(cluster: Cluster): Steering {
  const nameOf = (server: ServerId): string => cluster.nodes.get(server)?.name ?? '';
  const lookAgain = () => Promise.all([...cluster.nodes.values()].map((node) => node.look()));
  return {
    whyNeeded: (server) => {
      const found = witnessOf(cluster);
      if (typeof found === 'string') return found;
      const own = cluster.nodes.get(server);
      if (own?.isAway !== true && (own?.freshView ?? null) === null) return 'its node does not say how it is';
      const queues = queuesNeeding(found.view, found.node.expectation().queues, nameOf(server));
      return queues === null ? null : `these queues would stop or lose messages: ${queues}`;
    },
    // Its clients are moved, too.
    leads: (server) => cluster.nodes.get(server)?.isAway !== true,
    drain: async (server) => {
      const leaders = leadersOn(demandWitness(cluster).view, nameOf(server));
      if (cluster.nodes.get(server)?.isAway === true) return `${server} serves no client.`;
      await upgrade(cluster, 'drain', nameOf(server));
      await lookAgain();
      return `${nameOf(server)} is in maintenance mode; its clients and ${leaders} queue leaders go to other nodes.`;
    },
    undrain: async (server) => {
      await lookAgain();
      if ((cluster.nodes.get(server)?.view ?? null) === null) await upgrade(cluster, 'revive', nameOf(server));
      await lookAgain();
      return `${nameOf(server) || server} takes clients. To give it queue leaders: ts rebalance.`;
    },
    rebalance: async () => {
      const answer = await demandWitness(cluster).node.web.ask('/api/rebalance/queues', TIMEOUT_MS, 'POST');
      if (answer.kind !== 'page') throw new Error('RabbitMQ does not answer');
      if (answer.status === 401) throw new Error('the user needs the tag administrator for that');
      if (answer.status >= 300) throw new Error(`RabbitMQ answers with the status ${answer.status}`);
      return 'RabbitMQ has begun to spread the leaders of its queues over all nodes.';
    },
  };
}

interface Witness {
  readonly node: RabbitNode;
  readonly view: ClusterView;
}

/** A node that can speak for the cluster, or why nothing may be steered. */
function witnessOf({ nodes }: Cluster): Witness | string {
  const seeing = [...nodes.values()].flatMap((node) =>
    node.freshView === null ? [] : [{ node, view: node.freshView }],
  );
  const [problem] = seeing.flatMap(({ node, view }) => membersProblem(view, node.expectation()) ?? []);
  const isSplit = seeing.some(({ view }) => view.nodes.some(({ partitions }) => partitions.length > 0));
  return problem ?? (isSplit ? 'the cluster is partitioned' : (seeing[0] ?? 'no node says how the cluster is'));
}

function demandWitness(cluster: Cluster): Witness {
  const found = witnessOf(cluster);
  if (typeof found === 'string') throw new Error(found);
  return found;
}

/** Without a name the tool takes the node of this host. */
async function upgrade({ settings, timers }: Cluster, verb: 'drain' | 'revive', name: string): Promise<void> {
  const program = settings.upgrade_command.length > 0 ? settings.upgrade_command : UPGRADE;
  const node = name === '' ? [] : ['--node', name, ...(name.includes('.') ? ['--longnames'] : [])];
  const { problem } = await runToEnd({ command: [...program, verb, ...node], timeoutMs: TIMEOUT_MS, timers });
  if (problem !== null)
    throw new Error(`${problem}. The monitor needs the Erlang cookie for this: see docs/guides/rabbitmq.md`);
}
