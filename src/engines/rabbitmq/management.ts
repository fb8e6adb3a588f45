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

/** The cluster as one node sees it. */
export interface ClusterView {
  readonly kind: 'view';
  readonly overview: z.output<typeof overviewSchema>;
  readonly nodes: readonly z.output<typeof nodeSchema>[];
  readonly queues: readonly Queue[];
}

export type Queue = z.output<typeof queueSchema>;

/** Never rejects. */
export async function readView(web: WebClient, timeoutMs: number): Promise<ClusterView | NoReport> {
  const read = <T>(path: string, schema: z.ZodMiniType<T>, fields: object) =>
    readDocument(web, `${path}?columns=${Object.keys(fields).join(',')}`, schema, timeoutMs);
  const overview = await read('/api/overview', overviewSchema, overviewSchema.shape);
  if (overview.kind !== 'document') return overview;
  const nodes = await read('/api/nodes', z.array(nodeSchema), nodeSchema.shape);
  if (nodes.kind !== 'document') return nodes;
  const queues = await read('/api/queues', z.array(queueSchema), queueSchema.shape);
  if (queues.kind !== 'document') return queues;
  return { kind: 'view', overview: overview.value, nodes: nodes.value, queues: queues.value };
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

/** The virtual hosts whose queues the user cannot see. Each has exchanges, which are hidden likewise. */
export async function hiddenVhosts(web: WebClient, timeoutMs: number): Promise<readonly string[]> {
  const all = await readDocument(web, '/api/vhosts?columns=name', z.array(z.object({ name })), timeoutMs);
  const seen = await readDocument(web, '/api/exchanges?columns=vhost', z.array(z.object({ vhost: name })), timeoutMs);
  if (all.kind !== 'document' || seen.kind !== 'document') throw new Error('its virtual hosts cannot be listed');
  const visible = new Set(seen.value.map(({ vhost }) => vhost));
  return all.value.map((each) => each.name).filter((each) => !visible.has(each));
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
  const detail = 'its management port does not respond like RabbitMQ: check rabbitmq.management_port';
  return value === undefined ? faulty('other-engine', detail) : { kind: 'document', value };
}
