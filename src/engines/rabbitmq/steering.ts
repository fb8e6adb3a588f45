// Drains nodes through RabbitMQ's maintenance mode, and rebalances queue leaders.

import type { ServerId } from '../../../sentinel/index.js';
import type { Steering } from '../contract/engine.js';
import { blindSpot, leadersOn, membersProblem, queuesNeeding } from './findings.js';
import type { ClusterView } from './management.js';
import type { Cluster, RabbitNode } from './node.js';
import { runTool } from './tools.js';

const TIMEOUT_MS = 45_000;

export function steerRabbitmq(cluster: Cluster): Steering {
  const nameOf = (server: ServerId): string => cluster.nodes.get(server)?.name ?? '';
  const refreshAll = () => Promise.all([...cluster.nodes.values()].map((node) => node.refresh()));
  const whyNeeded = (server: ServerId): string | null => {
    const found = reporterOf(cluster);
    if (typeof found === 'string') return found;
    const node = cluster.nodes.get(server);
    const own = node?.freshView ?? null;
    if (node?.isOutOfService !== true && own === null) return 'its node does not report its status';
    const { queues: pattern, user } = found.node.expectation();
    const queues = queuesNeeding(found.view, pattern, nameOf(server), own?.health);
    if (queues !== null) return `these queues would stop or lose messages: ${queues}`;
    return blindSpot(found.view, user) ?? (own && blindSpot(own, user));
  };
  return {
    whyNeeded,
    // A drain moves clients as well as queue leaders.
    leads: (server) => cluster.nodes.get(server)?.isOutOfService !== true,
    drain: async (server) => {
      // The last views may be as old as `check_interval`.
      await refreshAll();
      const blocker = whyNeeded(server);
      if (blocker !== null) throw new Error(blocker);
      const leaders = leadersOn(requireReporter(cluster).view, nameOf(server));
      if (cluster.nodes.get(server)?.isOutOfService === true) return `${server} is not serving clients.`;
      await upgrade(cluster, 'drain', nameOf(server));
      await refreshAll();
      return `${nameOf(server)} is in maintenance mode; its clients and ${leaders} queue leaders move to other nodes.`;
    },
    undrain: async (server) => {
      await refreshAll();
      if ((cluster.nodes.get(server)?.view ?? null) === null) await upgrade(cluster, 'revive', nameOf(server));
      await refreshAll();
      return `${nameOf(server) || server} accepts clients. To move queue leaders to it, run ts rebalance.`;
    },
    rebalance: async () => {
      const reply = await requireReporter(cluster).node.web.send('/api/rebalance/queues', TIMEOUT_MS, 'POST');
      if (reply.kind !== 'page') throw new Error('RabbitMQ is not responding');
      if (reply.status === 401) throw new Error('the user needs the administrator tag');
      if (reply.status >= 300) throw new Error(`RabbitMQ returned status ${reply.status}`);
      return 'RabbitMQ has started to rebalance its queue leaders across all nodes.';
    },
  };
}

export interface Reporter {
  readonly node: RabbitNode;
  readonly view: ClusterView;
}

/** A node whose view represents the cluster, or the reason why changes are refused. */
function reporterOf({ nodes }: Cluster): Reporter | string {
  const seeing = [...nodes.values()].flatMap((node) =>
    node.freshView === null ? [] : [{ node, view: node.freshView }],
  );
  const [problem] = seeing.flatMap(({ node, view }) => membersProblem(view, node.expectation()) ?? []);
  const isSplit = seeing.some(({ view }) => view.nodes.some(({ partitions }) => partitions.length > 0));
  return problem ?? (isSplit ? 'the cluster is partitioned' : (seeing[0] ?? 'no node reports the cluster status'));
}

function requireReporter(cluster: Cluster): Reporter {
  const found = reporterOf(cluster);
  if (typeof found === 'string') throw new Error(found);
  return found;
}

function upgrade(cluster: Cluster, verb: 'drain' | 'revive', node: string): Promise<string> {
  return runTool(cluster, { tool: 'rabbitmq-upgrade', args: [verb], node, timeoutMs: TIMEOUT_MS });
}
