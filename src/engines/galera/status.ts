// The status and system variables that Quorate reads from a node.

import * as z from 'zod/mini';

const word = z.string().check(z.maxLength(100));
const number = z.coerce.number();

const statusSchema = z.object({
  Threads_connected: number,
  wsrep_cluster_status: word,
  wsrep_cluster_size: number,
  /** Counts the changes of the primary component. */
  wsrep_cluster_conf_id: word,
  /** One for each member of the component, separated by commas. An arbitrator's is empty. */
  wsrep_incoming_addresses: z.string().check(z.maxLength(4000)),
  wsrep_local_state_comment: word,
  wsrep_local_state_uuid: word,
  wsrep_last_committed: number,
  wsrep_local_recv_queue: number,
  wsrep_ready: word,
  wsrep_flow_control_paused_ns: number,
  wsrep_flow_control_sent: number,
  wsrep_flow_control_active: z.optional(word),
  wsrep_flow_control_requested: z.optional(word),
  /** Absent while the node is disconnected. */
  wsrep_gcomm_uuid: z.optional(word),
  /** Seconds, as minimum/mean/maximum/deviation/samples. */
  wsrep_evs_repl_latency: z.optional(word),
});

const variablesSchema = z.object({
  version: word,
  max_connections: number,
  read_only: word,
  wsrep_on: word,
  wsrep_cluster_name: word,
  wsrep_desync: word,
  wsrep_reject_queries: word,
  wsrep_sst_method: word,
});

export type NodeStatus = z.output<typeof statusSchema>;
export type NodeVariables = z.output<typeof variablesSchema>;

export const STATUS = show('STATUS', statusSchema);
export const VARIABLES = show('VARIABLES', variablesSchema);

/** A statement, and a parser for its rows that returns undefined unless they come from a Galera node. */
function show<Schema extends z.ZodMiniObject>(what: string, schema: Schema) {
  return {
    sql: `SHOW GLOBAL ${what} WHERE Variable_name IN ('${Object.keys(schema.shape).join("','")}')`,
    parse: (rows: unknown): z.output<Schema> | undefined =>
      Array.isArray(rows) ? schema.safeParse(Object.fromEntries(rows)).data : undefined,
  };
}

export function isPrimary(status: NodeStatus): boolean {
  return status.wsrep_cluster_status === 'Primary';
}

/** Equal on the nodes of one component. */
export function componentOf(status: NodeStatus): string {
  const members = status.wsrep_cluster_size > 1 ? status.wsrep_incoming_addresses : status.wsrep_gcomm_uuid;
  return `${status.wsrep_cluster_status} ${status.wsrep_local_state_uuid} ${status.wsrep_cluster_conf_id} ${members}`;
}

export function arbitratorsIn(status: NodeStatus): number {
  return status.wsrep_incoming_addresses.split(',').filter((address) => address === '').length;
}

/** The members of the node's component, by the addresses that they announce. */
export function membersText(status: NodeStatus): string {
  const names = status.wsrep_incoming_addresses.split(',').map((address) => address.replace(/:0$/, '') || 'garbd');
  return names.toSorted().join(', ').slice(0, 200);
}

/** Null if the node has not replicated anything lately. */
export function latencyOf(status: NodeStatus): { readonly minMs: number; readonly meanMs: number } | null {
  const [min = 0, mean = 0] = status.wsrep_evs_repl_latency?.split('/').map(Number) ?? [];
  return mean > 0 ? { minMs: 1000 * min, meanMs: 1000 * mean } : null;
}
