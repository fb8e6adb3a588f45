// Controls a client that connects through a virtual address and then sends nothing (`idle-process.ts`).

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { waitUntil } from '../../../../tools/local-hosts/deadline.js';
import { PORTS } from '../../../../tools/local-hosts/free-ports.js';
import type { ProcessHandle } from '../../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import type { Lab } from '../lab.js';
import { startScript } from '../hosts/lab-host.js';
import { completeLines } from '../../complete-lines.js';

/** The key that an idle client sets when it can write again. */
export const IDLE_KEY = 'idle';

export class IdleClient {
  readonly address: string;
  readonly #process: ProcessHandle;
  readonly #logFile: string;

  private constructor(address: string, process: ProcessHandle, logFile: string) {
    this.address = address;
    this.#process = process;
    this.#logFile = logFile;
  }

  /** Resolves once it is connected and idle. */
  static async start(lab: Lab, address: string): Promise<IdleClient> {
    const { dir } = lab.host(1);
    const logFile = join(dir, `idle-client-${address}.log`);
    rmSync(logFile, { force: true });
    const argument: IdlePlan = { address, port: PORTS.redis, key: IDLE_KEY, logFile };
    const place = { host: lab.clientHost, dir, network: lab.network };
    const process = await startScript({
      script: 'clients/idle-process.ts',
      name: 'idle-process',
      argument,
      ...place,
    });
    const client = new IdleClient(address, process, logFile);
    await client.next('silent', 0);
    return client;
  }

  /** Waits for the first log entry of this kind after `sinceMs`. */
  async next(what: IdleNote['what'], sinceMs: number, timeoutMs = 10_000): Promise<IdleNote> {
    const find = () => this.notes().find((note) => note.what === what && note.atMs > sinceMs);
    const missing = () => (find() === undefined ? `it noted ${JSON.stringify(this.notes())}` : null);
    await waitUntil({ what: `an idle client to note "${what}"`, timeoutMs, timers, missing });
    const found = find();
    if (found === undefined) throw new Error('a note was lost');
    return found;
  }

  notes(): readonly IdleNote[] {
    return readIdleNotes(this.#logFile);
  }

  stop(): Promise<void> {
    return this.#process.stop(1000);
  }
}

/** The argument of the client process. */
export interface IdlePlan {
  readonly address: string;
  readonly port: number;
  /** The key that it sets when it can write again. */
  readonly key: string;
  readonly logFile: string;
}

/** An entry in its log. */
export interface IdleNote {
  readonly atMs: number;
  /**
   * `silent`: PING was answered, and the client is now idle. `ended`: the connection closed. `writes`: the client
   * reconnected, and a write was accepted.
   */
  readonly what: 'silent' | 'ended' | 'writes';
  /** How the connection closed, such as ECONNRESET or FIN; otherwise the server's reply. */
  readonly text: string;
}

function readIdleNotes(file: string): readonly IdleNote[] {
  return completeLines(file).map((line) => {
    const [at = '', what = '', text = ''] = line.split(' ');
    return { atMs: Number(at), what: what as IdleNote['what'], text };
  });
}
