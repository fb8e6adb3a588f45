// One run of a scenario on one cluster: its data, its writer, and what is left of both at the end.

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import type { SlowCommandPlan } from '../../kit/lab/clients/slow-command.js';
import { longestGap } from '../../kit/lab/writes/write-history.js';
import type { DebianHost } from '../debian-host.js';
import type { InstallSite, Writer } from '../site.js';
import { GROUP, type Trio } from './clusters.js';

export interface TrialOptions {
  readonly site: InstallSite;
  /** The first is the master. */
  readonly hosts: Trio;
  readonly password: string;
  /** The size of the real data. With 0, delays stand in for it. */
  readonly dataBytes: number;
}

export interface Outcome {
  /** The number of keys that `WAIT` confirmed, and how many of them the master has. */
  readonly confirmed: number;
  readonly kept: number;
  /** The number of the writer's acknowledged writes, and how many of them the master lacks. */
  readonly acknowledged: number;
  readonly lost: number;
  readonly outageMs: number;
  /** When the first and the last of the lost writes were acknowledged; empty if none was lost. */
  readonly lostBetween: readonly string[];
}

const KEYS_IN_SNAPSHOT = 1000;
const KEYS_AFTER_SNAPSHOT = 1000;
const VALUE_BYTES = 1000;
const VALUES_IN_BATCH = 10_000;
const POLL_MS = 1000;
/** A group counts as recovered once it has been whole for this long. */
const STABLE_MS = 3000;

export class Trial {
  readonly hosts: Trio;
  readonly #options: TrialOptions;
  readonly #off = new Set<DebianHost>();
  #confirmed = 0;

  constructor(options: TrialOptions) {
    this.hosts = options.hosts;
    this.#options = options;
  }

  /** Runs shell lines in which `redis-cli` is logged in to the host's server. */
  run(host: DebianHost, script: string): Promise<string> {
    return host.run(this.#loggedIn(script));
  }

  async runOnAll(script: string): Promise<void> {
    await Promise.all(this.hosts.map((host) => this.run(host, script)));
  }

  /** Leaves half of the confirmed keys in each server's snapshot, and the other half only in memory. */
  async preload(): Promise<void> {
    const batches = Math.ceil(this.#options.dataBytes / VALUE_BYTES / VALUES_IN_BATCH);
    // A snapshot compresses each value. These shrink to about a quarter, as text does.
    const value = randomBytes(VALUE_BYTES)
      .toString('base64url')
      .slice(0, VALUE_BYTES / 4)
      .repeat(4);
    // Saves in the background would slow down the filling.
    const [, points] = (await this.run(this.hosts[0], 'redis-cli CONFIG GET save')).split('\n');
    await this.runOnAll("redis-cli -e CONFIG SET save ''");
    for (let batch = 0; batch < batches; batch++) {
      const fill = `for n = 1, ${VALUES_IN_BATCH} do redis.call('SET', 'data:${batch}:' .. n, '${value}') end`;
      await this.#writeAndWait(fill, 2);
    }
    await this.confirm(KEYS_IN_SNAPSHOT, 2);
    // SAVE would block a server with real data.
    const isIdle = 'redis-cli INFO persistence | grep -q rdb_bgsave_in_progress:0';
    await this.runOnAll(`until redis-cli -e BGSAVE; do sleep 1; done; until ${isIdle}; do sleep 0.2; done`);
    await this.runOnAll(`redis-cli -e CONFIG SET save '${points}'`);
    await this.confirm(KEYS_AFTER_SNAPSHOT, 2);
  }

  /** Writes further keys to the first master, and waits until that many replicas have them. */
  async confirm(keys: number, replicas: number): Promise<void> {
    const range = `${this.#confirmed + 1}, ${this.#confirmed + keys}`;
    await this.#writeAndWait(`for n = ${range} do redis.call('SET', 'confirmed:' .. n, n) end`, replicas);
    this.#confirmed += keys;
  }

  /** Makes each save and each load of the data last that long, also after a restart. Real data needs no delay. */
  async imitateSize({ saveMs = 0, loadMs = 0 }): Promise<void> {
    if (this.#options.dataBytes > 0) return;
    const microsecondsPerKey = (ms: number) => Math.round((ms * 1000) / this.#confirmed);
    const settings = [
      `rdb-key-save-delay ${microsecondsPerKey(saveMs)}`,
      `key-load-delay ${microsecondsPerKey(loadMs)}`,
      // A loading server answers its clients after every 2 MB by default, which these few keys never reach.
      'loading-process-events-interval-bytes 1024',
    ];
    await this.runOnAll(`redis-cli -e CONFIG SET ${settings.join(' ')}
      sed -i '1i ${settings.join('\\n')}' /etc/redis/redis.conf`);
  }

  startWriter(): Promise<Writer> {
    return this.#options.site.startWriter(this.#addresses(), this.#options.password);
  }

  /** Resolves when the client has its reply or has given up, and after `patienceMs` at the latest. */
  async sendSlowCommand(seconds: number, patienceMs: number): Promise<void> {
    const { site, password } = this.#options;
    const plan: SlowCommandPlan = { group: GROUP, monitors: this.#addresses(), password, seconds };
    const client = await site.startClient('clients/slow-command.ts', `slow-command-${this.hosts[0].address}`, plan);
    await Promise.race([client.ended(), sleep(patienceMs)]);
    await client.stop(2000);
    if (await client.ended()) throw new Error(`the client has crashed:\n${client.logTail()}`);
  }

  /** The host stays off until `restorePower`. */
  async powerOff(host: DebianHost): Promise<void> {
    this.#off.add(host);
    await host.powerOff();
  }

  async restorePower(): Promise<void> {
    for (const host of this.#off) await host.powerOn();
    this.#off.clear();
  }

  /**
   * Waits until the writer writes, and all running servers follow the master that all monitors name. Until then, the
   * data may still be overwritten. @returns that master; null after the timeout
   */
  async recovery(writer: Writer, timeoutMs: number): Promise<DebianHost | null> {
    const deadlineMs = sharedNowMs() + timeoutMs;
    let since: { readonly master: DebianHost | null; readonly ms: number } = { master: null, ms: 0 };
    while (sharedNowMs() < deadlineMs) {
      const master = await this.#masterOfWholeGroup();
      if (master !== since.master) since = { master, ms: sharedNowMs() };
      if (master !== null && lastAcknowledgedMs(writer) > since.ms + STABLE_MS) return master;
      await sleep(POLL_MS);
    }
    return null;
  }

  /** Call it after the writer has stopped. */
  async outcome(writer: Writer, master: DebianHost): Promise<Outcome> {
    const read = (command: string) => master.until(this.#loggedIn(`redis-cli -e ${command}`));
    const keys = await read(`EXISTS $(seq -f confirmed:%g ${this.#confirmed})`);
    const values = new Set((await read(`SMEMBERS ${writer.key}`)).split('\n'));
    const writes = writer.writes().filter(({ outcome }) => outcome === 'acknowledged');
    const lost = writes.filter(({ value }) => !values.has(String(value)));
    const timeOf = ({ endedMs }: (typeof lost)[number]) => new Date(Date.now() - sharedNowMs() + endedMs).toISOString();
    return {
      confirmed: this.#confirmed,
      kept: Number(keys),
      acknowledged: writes.length,
      lost: lost.length,
      lostBetween: [...lost.slice(0, 1), ...lost.slice(-1)].map(timeOf),
      outageMs: longestGap(writes),
    };
  }

  async #masterOfWholeGroup(): Promise<DebianHost | null> {
    const running = this.hosts.filter((host) => !this.#off.has(host));
    const look = async (host: DebianHost) => {
      const { output } = await host.attempt(`
        timeout 2 redis-cli -h ${host.address} -p 26379 SENTINEL GET-MASTER-ADDR-BY-NAME ${GROUP}
        ${this.#loggedIn('timeout 2 redis-cli ROLE')}`);
      const [named, , role, followed, , link] = output.split('\n');
      const source = role === 'master' ? host.address : link === 'connected' ? followed : undefined;
      return named === source ? source : undefined;
    };
    // In turn, and no further than necessary, because each look competes with the hosts for the processor.
    let master: string | undefined;
    for (const host of running) {
      const view = await look(host);
      master ??= view;
      if (view === undefined || view !== master) return null;
    }
    return running.find(({ address }) => address === master) ?? null;
  }

  /** `WAIT` covers only the writes of its own connection. */
  async #writeAndWait(lua: string, replicas: number): Promise<void> {
    const input = `EVAL "${lua} return 1" 0\nWAIT ${replicas} 60000`;
    const replies = await this.run(this.hosts[0], `redis-cli <<'END'\n${input}\nEND`);
    if (replies !== `1\n${replicas}\n`) throw new Error(`${replicas} replicas did not confirm the keys:\n${replies}`);
  }

  #loggedIn(script: string): string {
    return `export REDISCLI_AUTH='${this.#options.password}'\n${script}`;
  }

  #addresses(): readonly string[] {
    return this.hosts.map(({ address }) => address);
  }
}

function lastAcknowledgedMs(writer: Writer): number {
  return writer.writes().findLast(({ outcome }) => outcome === 'acknowledged')?.endedMs ?? 0;
}
