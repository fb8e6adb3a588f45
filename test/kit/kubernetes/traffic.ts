// Clients that write to a StatefulSet from every node, and the account of their writes.

import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sharedNowMs, type ClientPlan } from '../lab/clients/client-plan.js';
import { bundled } from '../lab/hosts/bundled.js';
import { acknowledgingIntervals, overlapsOf } from '../lab/writes/overlaps.js';
import { setReport, type SetReport } from '../lab/writes/set-report.js';
import { longestGap, readHistory, type Write } from '../lab/writes/write-history.js';
import { waitFor } from '../wait-for.js';
import type { Pod, StatefulSet } from './stateful-set.js';

/** How a client finds its server. `pod`: it stays with the address of one pod, whatever its role. */
export type Route = 'sentinel' | 'service' | 'pod';

interface Client {
  readonly route: Route;
  readonly node: number;
  readonly plan: ClientPlan;
  readonly process: ChildProcess;
}

export class Traffic {
  /** The master at the start. */
  readonly master: Pod;
  readonly #set: StatefulSet;
  readonly #clients: Client[] = [];
  readonly #lapses: { fromMs: number; toMs: number }[] = [];

  private constructor(set: StatefulSet, master: Pod) {
    this.#set = set;
    this.master = master;
  }

  /** Each pod has a client on its own node. The Services are used from the master's node and from another. */
  static async start(set: StatefulSet): Promise<Traffic> {
    const traffic = new Traffic(set, await set.settle());
    const [password, sentinel, service] = await Promise.all([
      set.password(),
      set.addressOf('sentinel'),
      set.addressOf('master'),
    ]);
    const to = (address: string) => ({ password, monitors: [], server: { address, port: 6379 } });
    const monitors = Array.from({ length: 3 }, () => ({ address: sentinel, port: 26_379 }));
    for (const { node, address } of await set.pods()) traffic.#add('pod', node, to(address));
    for (const node of [traffic.master.node, (traffic.master.node % 3) + 1]) {
      traffic.#add('sentinel', node, { password, monitors, server: null });
      if (service !== '') traffic.#add('service', node, { ...to(service), timeoutMs: 1000 });
    }
    await traffic.awaitWrites(['sentinel', 'service']);
    return traffic;
  }

  /** The first master's last writes before and during `fault` may be lost, because replication is asynchronous. */
  async duringLapse(fault: () => Promise<unknown>): Promise<void> {
    const fromMs = sharedNowMs();
    await fault();
    this.#lapses.push({ fromMs, toMs: sharedNowMs() });
  }

  /** Waits until these clients, on another node than the first master's, have some new writes acknowledged. */
  async awaitWrites(routes: readonly Route[]): Promise<void> {
    const sinceMs = sharedNowMs();
    const isNew = ({ outcome, sentMs }: Write) => outcome === 'acknowledged' && sentMs > sinceMs;
    for (const client of routes.flatMap((route) => this.#remote(route)))
      await waitFor(`writes by ${client.route}`, () => writesOf(client).filter(isNew).length >= 25, 90_000);
  }

  /** The longest time without an acknowledgment, on another node than the first master's. Null without such a client. */
  pauseMs(route: Route): number | null {
    const [client] = this.#remote(route);
    return client === undefined ? null : longestGap(writesOf(client));
  }

  /** Waits until the StatefulSet has recovered, stops the clients, and looks up each write on the master. */
  async finish(): Promise<SetReport> {
    const master = await this.#set.settle();
    await this.awaitWrites(['sentinel', 'service']);
    await this.stop();
    const survivors = new Map<string, ReadonlySet<number>>();
    for (const { plan } of this.#clients) {
      const members = (await this.#set.ask(master, `smembers ${plan.key}`)).match(/\d+/g) ?? [];
      survivors.set(plan.key, new Set(members.map(Number)));
    }
    // A client of the master's Service does not know which server has responded. Its lapse ends with the succession.
    const direct = this.#clients.filter(({ route }) => route !== 'service').flatMap(writesOf);
    const [first, service] = [`${this.master.address}:6379`, `${await this.#set.addressOf('master')}:6379`];
    const successionMs = acknowledgingIntervals(direct).find(({ server }) => server !== first)?.fromMs;
    const lapses = this.#lapses.flatMap(({ fromMs, toMs }) => [
      { server: first, fromMs, toMs },
      { server: service, fromMs, toMs: Math.min(toMs, successionMs ?? toMs) },
    ]);
    const overlaps = overlapsOf(direct);
    const overlapMs = overlaps.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
    return { ...setReport({ writes: this.#clients.flatMap(writesOf), survivors, lapses }), overlaps, overlapMs };
  }

  async stop(): Promise<void> {
    await Promise.all(this.#clients.flatMap(({ process }) => (process.kill() ? once(process, 'exit') : [])));
  }

  #remote(route: Route): readonly Client[] {
    return this.#clients.filter((client) => client.route === route && client.node !== this.master.node);
  }

  #add(route: Route, node: number, target: Omit<ClientPlan, 'key' | 'logFile' | 'group' | 'everyMs'>): void {
    const { cluster } = this.#set;
    const key = `${route}-${node}-${randomUUID()}`;
    const plan = { ...target, key, logFile: join(cluster.directory, key), group: 'mymaster', everyMs: 20 };
    writeFileSync(plan.logFile, '');
    const words = [process.execPath, bundled('clients/client.ts'), JSON.stringify(plan)];
    this.#clients.push({ route, node, plan, process: cluster.spawnOn(node, words) });
  }
}

function writesOf({ plan }: Client): readonly Write[] {
  return readHistory(plan.key, readFileSync(plan.logFile, 'utf8'));
}
