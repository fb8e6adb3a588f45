// Starts and stops the clients of the PostgreSQL lab, and reads their logs. Each client's rows have a unique key.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Address } from '../../../../src/platform/endpoint/host-port.js';
import type { ProcessHandle } from '../../../../tools/local-hosts/process-handle.js';
import { startScript } from '../hosts/lab-host.js';
import type { Network } from '../hosts/network.js';
import { readHistory, type Write } from '../writes/write-history.js';
import { waitFor } from '../../wait-for.js';
import type { WriterPlan } from './writer.js';

export interface WriterOptions {
  readonly on: number;
  readonly servers: readonly Address[];
  readonly isHostile?: boolean;
  readonly everyMs?: number;
}

/** After this timeout, a writer with several servers tries another. */
const WRITE_TIMEOUT_MS = 500;

export class Writers {
  readonly #dir: string;
  readonly #network: Network;
  readonly #running = new Map<string, { readonly key: string; readonly process: ProcessHandle }>();
  #started = 0;

  constructor(dir: string, network: Network) {
    this.#dir = dir;
    this.#network = network;
  }

  async start(name: string, { on, servers, isHostile = false, everyMs = 5 }: WriterOptions): Promise<void> {
    const key = `${name}-${++this.#started}`;
    const timeoutMs = servers.length > 1 ? WRITE_TIMEOUT_MS : null;
    const argument: WriterPlan = { key, servers, isHostile, everyMs, timeoutMs, logFile: this.#logOf(key) };
    const script = 'postgres/writer.ts';
    this.#running.set(name, {
      key,
      process: await startScript({ script, name, argument, host: on, dir: this.#dir, network: this.#network }),
    });
  }

  /** The name of each writer, by the key of its rows. */
  names(): ReadonlyMap<string, string> {
    return new Map([...this.#running].map(([name, { key }]) => [key, name]));
  }

  /** What they have logged so far. */
  writes(only?: string): readonly Write[] {
    return [...this.#running].flatMap(([name, { key }]) =>
      (only ?? name) === name && existsSync(this.#logOf(key))
        ? readHistory(name, readFileSync(this.#logOf(key), 'utf8'))
        : [],
    );
  }

  /** The first acknowledged write of this writer that satisfies the condition. */
  async acknowledged(
    name: string,
    isWanted: (write: Write) => boolean = () => true,
    timeoutMs = 20_000,
  ): Promise<Write> {
    const find = () => this.writes(name).find((write) => write.outcome === 'acknowledged' && isWanted(write));
    await waitFor(`an acknowledged write of ${name}`, () => find() !== undefined, timeoutMs);
    return find() as Write;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#running.values()].map(({ process }) => process.stop(1000)));
  }

  forget(): void {
    this.#running.clear();
  }

  #logOf(key: string): string {
    return join(this.#dir, `${key}.writes`);
  }
}
