// Reads nodes and queues from RabbitMQ's management API.

import * as z from 'zod/mini';
import { parseJson } from '../../platform/json.js';
import { faulty } from '../contract/faults.js';
import type { NoReport, WebClient } from '../http/web-client.js';

// Destructuring `z` would put all of zod into the bundle, with its translations.
const orElse = z.catch;
const name = z.string().check(z.maxLength(300));
/** RabbitMQ omits values that it has not measured yet, or substitutes a placeholder. */
const names = orElse(z.array(name), []);
const flag = orElse(z.boolean(), false);

const overviewSchema = z.object({ node: name, cluster_name: name, rabbitmq_version: name });
const nodeSchema = z.object({
  name,
  running: flag,
  uptime: orElse(z.nullable(z.number()), null),
  partitions: names,
  mem_alarm: flag,
  disk_free_alarm: flag,
  config_files: names,
});
const queueSchema = z.object({
  name,
  vhost: name,
  type: orElse(name, 'classic'),
  node: orElse(name, ''),
  leader: orElse(name, ''),
  exclusive: flag,
  auto_delete: flag,
  members: names,
  online: names,
  slave_nodes: names,
  synchronised_slave_nodes: names,
});

const criticalSchema = z.object({ queues: z.array(z.object({ name, virtual_host: name })) });
const downVhostsSchema = z.object({ 'virtual-hosts': z.array(name) });
const alarmsSchema = z.object({ alarms: z.array(z.object({ node: name, resource: name })) });

/** The cluster as one node sees it. */
export interface ClusterView {
  readonly kind: 'view';
  readonly overview: z.output<typeof overviewSchema>;
  readonly nodes: readonly z.output<typeof nodeSchema>[];
  readonly queues: readonly Queue[];
  /** The virtual hosts whose queues are missing from `queues`, because the user has no permissions there. */
  readonly hiddenVhosts: readonly string[];
  readonly health: Health;
}

/** What the node's own health checks say. They cover all virtual hosts, and need no statistics. */
export interface Health {
  /** Those that refuse clients on this node. */
  readonly downVhosts: readonly string[];
  readonly alarms: readonly { readonly node: string; readonly resource: string }[];
  /** The replicated queues that cannot do without this node. */
  readonly criticalQueues: readonly Pick<Queue, 'name' | 'vhost'>[];
  /** The checks that gave no usable answer. */
  readonly unanswered: readonly string[];
}

export type Queue = z.output<typeof queueSchema>;

/** Never rejects. */
export async function readView(web: WebClient, timeoutMs: number): Promise<ClusterView | NoReport> {
  const read = <T>(path: string, schema: z.ZodMiniType<T>, fields: object) =>
    readDocument(web, `${path}?columns=${Object.keys(fields).join(',')}`, schema, timeoutMs);
  const overview = await read('/api/overview', overviewSchema, overviewSchema.shape);
  if (overview.kind !== 'document') return overview;
  const checking = readHealth(web, timeoutMs);
  const nodes = await read('/api/nodes', z.array(nodeSchema), nodeSchema.shape);
  if (nodes.kind !== 'document') return nodes;
  // Every virtual host has exchanges, which are hidden with its queues. In this order, one that is created or revealed
  // between the requests counts as hidden.
  const exchanges = await read('/api/exchanges', z.array(z.object({ vhost: name })), { vhost: name });
  if (exchanges.kind !== 'document') return exchanges;
  const queues = await read('/api/queues', z.array(queueSchema), queueSchema.shape);
  if (queues.kind !== 'document') return queues;
  const vhosts = await read('/api/vhosts', z.array(z.object({ name })), { name });
  if (vhosts.kind !== 'document') return vhosts;
  const visible = new Set(exchanges.value.map(({ vhost }) => vhost));
  return {
    kind: 'view',
    overview: overview.value,
    nodes: nodes.value,
    queues: queues.value,
    hiddenVhosts: vhosts.value.map((each) => each.name).filter((each) => !visible.has(each)),
    health: await checking,
  };
}

async function readHealth(web: WebClient, timeoutMs: number): Promise<Health> {
  const unanswered: string[] = [];
  /** Resolves with the body of a check that fails. */
  const ask = async <T>(check: string, schema: z.ZodMiniType<T>): Promise<T | undefined> => {
    const reply = await web.send(`/api/health/checks/${check}`, timeoutMs);
    // 404: this version has no such check. RabbitMQ 4 has dropped the one for mirrors, together with the mirrors.
    if (reply.kind === 'page' && [200, 404].includes(reply.status)) return undefined;
    const failure = reply.kind === 'page' ? schema.safeParse(parseJson(reply.text)).data : undefined;
    if (failure === undefined) unanswered.push(check);
    return failure;
  };
  const [vhosts, alarms, ...critical] = await Promise.all([
    ask('virtual-hosts', downVhostsSchema),
    ask('alarms', alarmsSchema),
    ask('node-is-quorum-critical', criticalSchema),
    ask('node-is-mirror-sync-critical', criticalSchema),
  ]);
  return {
    downVhosts: vhosts?.['virtual-hosts'] ?? [],
    alarms: alarms?.alarms ?? [],
    criticalQueues: critical
      .flatMap((each) => each?.queues ?? [])
      .map((each) => ({ name: each.name, vhost: each.virtual_host })),
    unanswered,
  };
}

/**
 * A node is listed as running from early in its start, where it can hang after a partition. Its statistics appear only
 * at the end, unless no node collects any.
 */
export function hasStarted({ nodes }: ClusterView, node: string | null): boolean {
  const hasStatistics = nodes.some(({ uptime }) => uptime !== null);
  return nodes.some((each) => each.name === node && each.running && (each.uptime !== null || !hasStatistics));
}

/** Makes a request that the node can serve without its peers. Returns null on success. */
export async function ping(web: WebClient, timeoutMs: number): Promise<NoReport | null> {
  const reply = await readDocument(web, '/api/whoami', z.object({ name }), timeoutMs);
  return reply.kind === 'document' ? null : reply;
}

async function readDocument<T>(
  web: WebClient,
  path: string,
  schema: z.ZodMiniType<T>,
  timeoutMs: number,
): Promise<{ readonly kind: 'document'; readonly value: T } | NoReport> {
  const reply = await web.send(path, timeoutMs);
  if (reply.kind !== 'page') return reply;
  if (reply.status === 401 && /Not (?:management|monitor|admin)/.test(reply.text))
    return faulty('no-permission', 'the user is missing a tag: run rabbitmqctl set_user_tags USER monitoring');
  if (reply.status === 401) return faulty('wrong-password', 'authentication failed: check auth');
  if (reply.status >= 500) return { kind: 'loading' };
  const { data: value } = schema.safeParse(parseJson(reply.text));
  const detail =
    'its management port does not respond like RabbitMQ: check rabbitmq.management_port and rabbitmq.path_prefix';
  return value === undefined ? faulty('other-engine', detail) : { kind: 'document', value };
}
