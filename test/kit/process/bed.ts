// A `Site` with all servers and monitors running as the guide installs them, and with writing clients.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PORTS } from '../../../tools/local-hosts/free-ports.js';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { Writer } from '../../../tools/local-hosts/writer/writer.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { MANAGED } from '../servers/redis-server.js';
import { REQUEST_TIMEOUT_MS } from '../soon.js';
import { waitFor } from '../wait-for.js';
import { GROUP, Site } from './site.js';

/** The password for RESP commands that change something. */
export const PASSWORD = 'of the operator';
export const SECRET = 'correct horse battery';

export class Bed extends Site {
  readonly #writers: Writer[] = [];

  /** Without a secret, any program on this machine can make changes over HTTP. */
  async start({ hasSecret = false, group = {} } = {}): Promise<void> {
    const secretFile = join(this.dir, 'secret');
    writeFileSync(secretFile, SECRET, { mode: 0o600 });
    await this.startServers({ args: [MANAGED] });
    const monitor = { password: PASSWORD, ...(hasSecret ? { secret_file: secretFile } : {}) };
    await this.startMonitors({ monitor, group }, ['--allow-simulated-failures']);
    await this.settle();
  }

  override async recover(): Promise<void> {
    this.#closeWriters();
    await super.recover();
  }

  override async close(): Promise<void> {
    this.#closeWriters();
    await super.close();
  }

  async waitForStatus(server: number, wanted: RegExp, seenBy: number): Promise<void> {
    const what = `status ${wanted} of server ${server}, seen by monitor ${seenBy}`;
    await waitFor(what, async () => wanted.test(await this.status(server, seenBy)));
  }

  /**
   * Retries once if the connection was closed, because monitors disconnect the clients of a server whose role changes.
   */
  async redis(n: number, ...command: [string, ...string[]]): Promise<unknown> {
    const ask = () => askRedis({ address: this.address(n), port: PORTS.redis, command, timeoutMs: REQUEST_TIMEOUT_MS });
    return await ask().catch((error: unknown) => {
      if (String(error).includes('Connection is closed')) return ask();
      throw error;
    });
  }

  /** Sends a command to the RESP port of monitor n, after a login. */
  operator(n: number, ...command: [string, ...string[]]): Promise<unknown> {
    return askRedis({ address: this.address(n), port: PORTS.resp, password: PASSWORD, command, timeoutMs: 15_000 });
  }

  writer(keyPrefix = 'w:'): Writer {
    const monitors = this.addresses.map((address) => ({ address, port: PORTS.resp }));
    const writer = new Writer({ monitors, group: GROUP, timers, everyMs: 5, keyPrefix });
    this.#writers.push(writer);
    return writer;
  }

  #closeWriters(): void {
    for (const writer of this.#writers.splice(0)) writer.close();
  }
}
