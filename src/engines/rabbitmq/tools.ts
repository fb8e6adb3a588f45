// Runs RabbitMQ's command-line tools, for the operations that its HTTP API lacks.

import { runToEnd } from '../../platform/processes/run-command.js';
import type { Cluster } from './node.js';

const DIRECTORY = '/usr/lib/rabbitmq/bin/';

export interface ToolCall {
  readonly tool: 'rabbitmqctl' | 'rabbitmq-queues' | 'rabbitmq-upgrade';
  readonly args: readonly string[];
  /** Empty for the node on this host. */
  readonly node: string;
  readonly timeoutMs: number;
}

/** Resolves with the tool's output. */
export async function runTool({ settings, timers }: Cluster, call: ToolCall): Promise<string> {
  const { tool, args, node, timeoutMs } = call;
  const program = settings.tool_prefix.length > 0 ? [...settings.tool_prefix, tool] : [DIRECTORY + tool];
  const target = node === '' ? [] : ['--node', nodeArgument(node), ...(node.includes('.') ? ['--longnames'] : [])];
  // In any other locale, a warning would hide the reason for a failure.
  const command = ['env', 'LC_ALL=C.UTF-8', ...program, ...args, ...target];
  const { problem, output = '' } = await runToEnd({ command, timeoutMs, timers, output: 'keep' });
  if (problem === null) return output;
  throw new Error(
    `${args[0]} failed (${problem.replace(/^env: /, '')}). The node must run, and the monitor needs the Erlang cookie: see docs/guides/rabbitmq.md`,
  );
}

/** Names come from the network, and must not be taken for options. */
export function nodeArgument(name: string): string {
  if (/^\w[\w.-]*@[\w.:-]+$/.test(name)) return name;
  throw new Error(`"${name}" is not a node name`);
}
