// The engine for RabbitMQ clusters, in which all nodes are active and each queue elects its own leader.

import { majorityOf } from '../../../sentinel/index.js';
import type { WatchedKind } from '../contract/engine-kind.js';
import { prepareTls } from '../http/prepare-tls.js';
import { RABBITMQ_KEYS, rabbitmqDefaults } from './keys.js';
import { planMembers } from './membership.js';
import { RabbitNode, type Cluster } from './node.js';
import { steerRabbitmq } from './steering.js';

/** Where Erlang nodes look up each other's distribution port. */
const EPMD_PORT = 4369;

export const rabbitmqKind: WatchedKind<'rabbitmq', typeof RABBITMQ_KEYS> = {
  name: 'rabbitmq',
  defaultPort: 5672,
  elects: 'servers',
  isActiveActive: true,
  keys: RABBITMQ_KEYS,
  sharedKeys: [
    'management_port',
    'path_prefix',
    'distribution_port',
    'cluster_name',
    'vhost',
    'queues',
    'check_interval',
  ].map((key) => `rabbitmq.${key}`),
  neededKeys: ['auth'],
  sharedTexts: ['rabbitmq.path_prefix', 'rabbitmq.cluster_name', 'rabbitmq.vhost', 'rabbitmq.queues'],
  minWorking: (_values, servers) => majorityOf(servers),
  otherPorts: ({ rabbitmq = rabbitmqDefaults() }) => ({
    tested: [EPMD_PORT, rabbitmq.distribution_port],
    untested: [rabbitmq.management_port],
  }),
  open: ({ auth, tls, engineKeys, servers = [] }, caller) => {
    const settings = engineKeys.rabbitmq ?? rabbitmqDefaults();
    const cluster: Cluster = { ...caller, auth, tls: prepareTls(tls, 'rabbitmq'), settings, servers, nodes: new Map() };
    return {
      attach: (server) => {
        const node = new RabbitNode(server, cluster);
        cluster.nodes.set(server, node);
        return node;
      },
      steering: { ...steerRabbitmq(cluster), planMembers: (change) => planMembers(cluster, change) },
    };
  },
};
