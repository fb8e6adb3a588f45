import * as z from 'zod/mini';
import { parseJson } from '../../platform/json.js';
import { faulty } from '../contract/faults.js';
import type { NoReport, WebClient } from '../http/web-client.js';

const { catch: orElse } = z;
const name = z.string().check(z.maxLength(300));
/** RabbitMQ leaves out what it has not measured yet, or writes something else in its place. */
const names = orElse(z.array(name), []);
const flag = orElse(z.boolean(), false);

const overviewSchema = z.object({ node: name, cluster_name: name, rabbitmq_version: name });
const nodeSchema = z.object({
  name,
  running: flag,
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

/** What one node says of the cluster. */
export interface ClusterView {
  readonly kind: 'view';
  readonly overview: z.output<typeof overviewSchema>;
  readonly nodes: readonly z.output<typeof nodeSchema>[];
  readonly queues: readonly Queue[];
}

export type Queue = z.output<typeof queueSchema>;

/** Asks one node. Never rejects. */
export async function readView(web: WebClient, timeoutMs: number): Promise<ClusterView | NoReport> {
  const read = <T>(path: string, shape: z.ZodMiniType<T>, fields: object) =>
    readDocument(web, `${path}?columns=${Object.keys(fields).join(',')}`, shape, timeoutMs);
  const overview = await read('/api/overview', overviewSchema, overviewSchema.shape);
  if (overview.kind !== 'document') return overview;
  const nodes = await read('/api/nodes', z.array(nodeSchema), nodeSchema.shape);
  if (nodes.kind !== 'document') return nodes;
  const queues = await read('/api/queues', z.array(queueSchema), queueSchema.shape);
  if (queues.kind !== 'document') return queues;
  return { kind: 'view', overview: overview.value, nodes: nodes.value, queues: queues.value };
}

/** Asks for something that the node knows without the others. Null if it has answered. */
export async function ping(web: WebClient, timeoutMs: number): Promise<NoReport | null> {
  const answer = await readDocument(web, '/api/whoami', z.object({ name }), timeoutMs);
  return answer.kind === 'document' ? null : answer;
}

async function readDocument<T>(
  web: WebClient,
  path: string,
  shape: z.ZodMiniType<T>,
  timeoutMs: number,
): Promise<{ readonly kind: 'document'; readonly value: T } | NoReport> {
  const answer = await web.ask(path, timeoutMs);
  if (answer.kind !== 'page') return answer;
  if (answer.status === 401 && /Not (?:management|monitor|admin)/.test(answer.text))
    return faulty('no-permission', 'the user lacks a tag: run rabbitmqctl set_user_tags USER monitoring');
  if (answer.status === 401) return faulty('wrong-password', 'it does not accept the login: check auth');
  if (answer.status >= 500) return { kind: 'loading' };
  const { data: value } = shape.safeParse(parseJson(answer.text));
  const detail = 'its management port does not answer as RabbitMQ does: check rabbitmq.management_port';
  return value === undefined ? faulty('other-engine', detail) : { kind: 'document', value };
}
