// Two network namespaces connected by a veth pair, for tests that do not need a whole lab. Requires root.

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);

export interface Finished {
  readonly code: number | null;
  readonly output: string;
}

export class Wire {
  readonly near = `quorate-a-${process.pid}`;
  readonly far = `quorate-b-${process.pid}`;
  readonly #children = new Set<ChildProcess>();

  /** The near host has 10.99.0.1 and fd99::1, the far one 10.99.0.2 and fd99::2. */
  async open(): Promise<void> {
    for (const name of [this.near, this.far]) {
      await run('ip', ['netns', 'add', name]);
      await run('ip', ['-n', name, 'link', 'set', 'lo', 'up']);
    }
    const pair = ['wire', 'type', 'veth', 'peer', 'name', 'wire', 'netns', this.far];
    await run('ip', ['-n', this.near, 'link', 'add', ...pair]);
    for (const [place, name] of [this.near, this.far].entries()) {
      await run('ip', ['-n', name, 'address', 'add', `10.99.0.${place + 1}/24`, 'dev', 'wire']);
      await run('ip', ['-n', name, 'address', 'add', `fd99::${place + 1}/64`, 'dev', 'wire', 'nodad']);
      await run('ip', ['-n', name, 'link', 'set', 'wire', 'up']);
    }
  }

  async close(): Promise<void> {
    for (const child of this.#children) child.kill('SIGKILL');
    for (const name of [this.near, this.far]) await run('ip', ['netns', 'delete', name]).catch(() => undefined);
  }

  /** Starts a program on a host, optionally as another user. `close` kills it if it is still running. */
  start(
    host: string,
    command: readonly string[],
    userId = 0,
  ): { readonly ended: Promise<Finished>; readonly pid: number } {
    const words = userId === 0 ? command : ['setpriv', `--reuid=${userId}`, '--clear-groups', ...command];
    const child = spawn('ip', ['netns', 'exec', host, ...words], { stdio: ['ignore', 'pipe', 'pipe'] });
    this.#children.add(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (bytes: Buffer) => (output += bytes.toString()));
    const ended = new Promise<Finished>((resolve) => {
      child.once('close', (code) => {
        this.#children.delete(child);
        resolve({ code, output });
      });
    });
    return { ended, pid: child.pid ?? 0 };
  }

  /** Returns the output; throws unless the program exits with 0. */
  async run(host: string, command: readonly string[]): Promise<string> {
    const { code, output } = await this.start(host, command).ended;
    if (code !== 0) throw new Error(`${command.join(' ')} on ${host}: exit ${code}: ${output}`);
    return output;
  }
}
