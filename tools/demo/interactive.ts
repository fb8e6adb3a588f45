// The interactive demo: shows the table, suggests things to try, and takes single-letter commands.

import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { AppError, errorMessage } from '../../src/platform/errors.js';
import type { Timers } from '../../src/platform/timers.js';
import { agreedGroupState } from '../local-hosts/agreement.js';
import type { Cluster, Host, ServerHandle } from '../local-hosts/cluster.js';
import type { TsCommand } from '../local-hosts/ts-command.js';
import { PORTS } from '../local-hosts/free-ports.js';
import { DEMO_GROUP, type DemoEngine } from './engines.js';
import { START_TIMEOUT_MS } from './tour.js';

export interface Session {
  readonly cluster: Cluster;
  readonly engine: DemoEngine;
  readonly ts: TsCommand;
  readonly timers: Timers;
  readonly say: (text: string) => void;
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly stop: AbortSignal;
}

const WATCH_EVERY_MS = 250;

/** Resolves when the user quits, or when `stop` is aborted. */
export async function runInteractive(session: Session): Promise<void> {
  const { cluster, engine, input, say, stop } = session;
  await cluster.settle(START_TIMEOUT_MS);
  await showTable(session);
  say(suggestions({ engine, hosts: cluster.hosts, master: await masterHost(cluster), group: DEMO_GROUP }));
  say(input.isTTY === true ? KEYS_TEXT : 'Press Ctrl-C to stop.');
  const stopReporting = reportExits(session);
  await new Promise<void>((resolve) => {
    const commands: Record<KeyCommand, () => Promise<void>> = {
      kill: () => killMaster(session),
      restart: () => restart(session),
      table: () => showTable(session),
      quit: async () => resolve(),
      unknown: async () => say(KEYS_TEXT),
    };
    const execute = (command: KeyCommand) => commands[command]().catch((error: unknown) => say(errorMessage(error)));
    const close = listenForCommands({ input, execute });
    const onStop = () => {
      close();
      resolve();
    };
    if (stop.aborted) onStop();
    stop.addEventListener('abort', onStop, { once: true });
  });
  stopReporting();
}

/** Reports each process that exits, until the returned function is called. */
function reportExits({ cluster, timers, say }: Session): () => void {
  let dead = new Set<ServerHandle>();
  const check = () => {
    const now = cluster.hosts.flatMap(({ server, monitor }) => [server, monitor]).filter((one) => !one.isAlive());
    for (const handle of now) if (!dead.has(handle)) say(`${handle.name} exited.`);
    dead = new Set(now);
    cancel = timers.after(WATCH_EVERY_MS, check);
  };
  let cancel = timers.after(WATCH_EVERY_MS, check);
  return () => cancel();
}

async function showTable({ ts, say }: Session): Promise<void> {
  // Without a quorum or a master, ts still prints the table, but exits with 1 or 2.
  say(`\n${(await ts.run(['show', 'server'], [0, 1, 2])).trimEnd()}\n`);
}

async function killMaster({ cluster, say }: Session): Promise<void> {
  const master = await masterHost(cluster);
  master.server.kill('SIGKILL');
  say(`Killed the master, ${master.address}. Type t to see the table, or r to restart the server.`);
}

async function restart({ cluster, say }: Session): Promise<void> {
  const names = await cluster.restartDead();
  say(names.length === 0 ? 'Nothing is down.' : `Started ${names.join(', ')}.`);
}

async function masterHost({ hosts }: Cluster): Promise<Host> {
  const running = hosts.filter(({ monitor }) => monitor.isAlive());
  const state = await agreedGroupState(running.map(({ plan }) => plan));
  if (typeof state === 'string') throw new AppError('E_NO_MASTER', state);
  const host = hosts.find(({ address }) => address === state.master);
  if (host === undefined) throw new AppError('E_NO_MASTER', 'There is no master at the moment.');
  return host;
}

/** What to try once the cluster is up. Each command can be pasted as it is. */
export function suggestions({
  engine,
  hosts,
  master,
  group,
}: {
  engine: DemoEngine;
  hosts: readonly Host[];
  master: Host;
  group: string;
}): string {
  const { address } = hosts[0] ?? master;
  const examples = [
    [`kill -9 ${master.server.pid()}`, `kill the master, ${master.address}`],
    [`bin/ts watch --monitor ${address}`, 'watch the table change; every monitor shows the same one'],
    [`bin/ts why --monitor ${address}`, 'explain the last failover, and what would happen in the next'],
    [`bin/ts history --monitor ${address}`, 'list recent events'],
    [`bin/ts switchover --monitor ${address}`, 'move the master to the best replica, without losing a write'],
    ...engine.examples({ addresses: hosts.map((host) => host.address), master: master.address, group }),
  ] as const;
  const lines = examples.flatMap(([command, meaning]) => [`  # ${meaning}`, `  ${command}`]);
  const page = `Live page: http://${address}:${PORTS.http}/`;
  return [page, '', 'Try these in another terminal, from this directory:', '', ...lines, ''].join('\n');
}

const KEYS_TEXT =
  'Type a letter and press Enter: k kills the master, r restarts what is down, t shows the table, q quits.';

export type KeyCommand = 'kill' | 'restart' | 'table' | 'quit' | 'unknown';

const COMMANDS: Readonly<Record<string, KeyCommand>> = { k: 'kill', r: 'restart', t: 'table', q: 'quit' };

/**
 * Executes one command per input line, and returns a function that stops listening. End of input does not quit, so the
 * demo also runs without a terminal.
 */
export function listenForCommands({
  input,
  execute,
}: {
  input: Readable;
  execute: (command: KeyCommand) => Promise<void>;
}): () => void {
  const lines = createInterface({ input });
  let isBusy = false;
  lines.on('line', (line) => {
    const word = line.trim().toLowerCase();
    // Input during a command is dropped, so that a repeated key does not kill two masters.
    if (word === '' || isBusy) return;
    isBusy = true;
    void execute(COMMANDS[word] ?? 'unknown').finally(() => {
      isBusy = false;
    });
  });
  return () => lines.close();
}
