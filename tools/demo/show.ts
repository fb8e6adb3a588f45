import { AppError, errorMessage } from '../../src/platform/errors.js';
import type { Timers } from '../../src/platform/timers.js';
import { agreedGroupState } from '../local-hosts/agreement.js';
import type { Cluster, Host, ServerHandle } from '../local-hosts/cluster.js';
import { invitation, KEYS_TEXT } from './console-text.js';
import type { KeyCommand } from './keyboard.js';
import { DEMO_GROUP } from './stage.js';
import type { TsCommand } from '../local-hosts/ts-command.js';
import type { DemoEngine } from './engines.js';
import { START_TIMEOUT_MS } from './tour-acts.js';

/** The demo for a person at a keyboard. */
export interface Show {
  /** Waits until all is well, then shows the table and what to try. */
  begin(): Promise<void>;
  /** From now on says when a process has ended. Returns a function that ends the watch. */
  watch(): () => void;
  /** Does what the user asked for, except to quit; says so when it cannot be done. */
  fulfil(command: Exclude<KeyCommand, 'quit'>): Promise<void>;
}

export interface ShowParts {
  readonly cluster: Cluster;
  readonly engine: DemoEngine;
  readonly ts: TsCommand;
  readonly timers: Timers;
  readonly say: (text: string) => void;
  /** Whether somebody sits at a keyboard. */
  readonly hasKeys: boolean;
}

const WATCH_EVERY_MS = 250;

/** The demo while it waits for the user. */
export function newShow(parts: ShowParts): Show {
  const { cluster, say, hasKeys } = parts;
  const commands: Record<Exclude<KeyCommand, 'quit'>, () => Promise<void>> = {
    kill: () => killMaster(parts),
    restart: () => restart(parts),
    table: () => showTable(parts),
    unknown: async () => say(KEYS_TEXT),
  };
  return {
    begin: async () => {
      await cluster.settle(START_TIMEOUT_MS);
      await showTable(parts);
      say(
        invitation({
          engine: parts.engine,
          hosts: cluster.hosts,
          master: await masterHost(cluster),
          group: DEMO_GROUP,
        }),
      );
      say(hasKeys ? KEYS_TEXT : 'Ctrl-C stops all.');
    },
    watch: () => watchDeaths(parts),
    fulfil: async (command) => {
      try {
        await commands[command]();
      } catch (error) {
        say(errorMessage(error));
      }
    },
  };
}

function watchDeaths({ cluster, timers, say }: ShowParts): () => void {
  let dead = new Set<ServerHandle>();
  const check = () => {
    const now = cluster.hosts.flatMap(({ server, monitor }) => [server, monitor]).filter((one) => !one.isAlive());
    for (const handle of now) if (!dead.has(handle)) say(`${handle.name} has ended.`);
    dead = new Set(now);
    cancel = timers.after(WATCH_EVERY_MS, check);
  };
  let cancel = timers.after(WATCH_EVERY_MS, check);
  return () => cancel();
}

async function showTable({ ts, say }: ShowParts): Promise<void> {
  // Without a quorum or a master there is still a table; the exit code is then 1 or 2.
  say(`\n${(await ts.run(['show', 'server'], [0, 1, 2])).trimEnd()}\n`);
}

async function killMaster({ cluster, say }: ShowParts): Promise<void> {
  const master = await masterHost(cluster);
  master.server.kill('SIGKILL');
  say(`Killed the master ${master.address}. t shows the table, r starts it again.`);
}

async function restart({ cluster, say }: ShowParts): Promise<void> {
  const names = await cluster.restartDead();
  say(names.length === 0 ? 'Nothing is down.' : `Started ${names.join(', ')}.`);
}

async function masterHost({ hosts }: Cluster): Promise<Host> {
  const running = hosts.filter(({ monitor }) => monitor.isAlive());
  const table = await agreedGroupState(running.map(({ plan }) => plan));
  if (typeof table === 'string') throw new AppError('E_NO_MASTER', table);
  const host = hosts.find(({ address }) => address === table.master);
  if (host === undefined) throw new AppError('E_NO_MASTER', 'There is no master at this moment.');
  return host;
}
