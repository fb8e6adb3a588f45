// Runs an address mover in a network namespace (`mover-host.ts`), and controls it with JSON lines.

import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { VirtualAddressResult } from '../../../../sentinel/index.js';
import type { VirtualAddressReport } from '../../../../src/host/virtual-address/mover.js';
import type { VirtualAddress } from '../../../../src/config/config.js';
import { bundled } from '../hosts/bundled.js';
import type { Network } from '../hosts/network.js';

export type MoverCommand =
  | { readonly do: 'claim'; readonly forMs: number }
  | { readonly do: 'prepare' | 'release' | 'report' | 'findings' | 'serve' | 'left' }
  | { readonly do: 'connect' | 'announce' | 'flood'; readonly address: string };

/** Parallel loops in a flood, each of which opens one connection after another. */
export const FLOOD_LANES = 4;

export class MoverClient {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #waiting: ((value: unknown) => void)[] = [];
  readonly #early: unknown[] = [];

  private constructor(child: ChildProcessWithoutNullStreams) {
    this.#child = child;
    createInterface({ input: child.stdout }).on('line', (line) => {
      const value: unknown = JSON.parse(line);
      const next = this.#waiting.shift();
      if (next === undefined) this.#early.push(value);
      else next(value);
    });
    child.stderr.pipe(process.stderr);
  }

  /** `prefix` wraps the mover's command, for example in `setpriv`. */
  static async start(
    network: Network,
    host: number,
    addresses: readonly VirtualAddress[],
    prefix: readonly string[] = [],
  ): Promise<MoverClient> {
    const command = [process.execPath, bundled('addresses/mover-host.ts'), JSON.stringify(addresses)];
    const client = new MoverClient(spawn('/usr/sbin/ip', [...network.inside(host), ...prefix, ...command]));
    const exited = once(client.#child, 'close').then(() => Promise.reject(new Error('the mover exited at its start')));
    await Promise.race([client.next(), exited]);
    return client;
  }

  /** The next line that the mover prints. */
  next(): Promise<unknown> {
    if (this.#early.length > 0) return Promise.resolve(this.#early.shift());
    return new Promise((resolve) => void this.#waiting.push(resolve));
  }

  ask(request: MoverCommand): Promise<unknown> {
    const answer = this.next();
    this.#child.stdin.write(`${JSON.stringify(request)}\n`);
    return answer;
  }

  async claim(forMs: number): Promise<VirtualAddressResult> {
    return (await this.ask({ do: 'claim', forMs })) as VirtualAddressResult;
  }

  async release(): Promise<VirtualAddressResult> {
    return (await this.ask({ do: 'release' })) as VirtualAddressResult;
  }

  async report(): Promise<readonly VirtualAddressReport[]> {
    return (await this.ask({ do: 'report' })) as readonly VirtualAddressReport[];
  }

  async findings(): Promise<readonly string[]> {
    return (await this.ask({ do: 'findings' })) as readonly string[];
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }
}
