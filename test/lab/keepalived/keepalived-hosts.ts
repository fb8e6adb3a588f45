import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { renderFiles } from '../../../packages/keepalived-conf/plan/render.js';
import { Wire } from '../../kit/lab/namespace.js';

/** The address that moves between the hosts. */
const VIRTUAL = '10.99.0.100';

/** Two hosts on one network, each with its generated keepalived.conf. Needs root. */
export class KeepalivedHosts {
  readonly names = ['a', 'b'] as const;
  readonly #folder = mkdtempSync(join(tmpdir(), 'quorate-vrrp-'));
  readonly #running: ChildProcess[] = [];
  readonly #wire = new Wire();

  async open(advertMs: number): Promise<void> {
    await this.#wire.open();
    for (const name of this.names) this.start(name, advertMs);
  }

  start(name: string, advertMs: number): void {
    const hosts = this.names.map((host, index) => ({ name: host, address: `10.99.0.${index + 1}`, interface: 'wire' }));
    const group = {
      group: 'g',
      hosts,
      virtualRouterId: 77,
      addresses: [`${VIRTUAL}/32`],
      trackFile: this.trackFile(name),
      advertMs,
    };
    const text = renderFiles({ groups: [group] }).find(({ host }) => host === name)?.text ?? '';
    const path = (ending: string): string => join(this.#folder, `${name}.${ending}`);
    writeFileSync(path('conf'), text);
    const files = ['-f', path('conf'), '-p', path('pid'), '-r', path('vrrp.pid')];
    const command = ['keepalived', '--dont-fork', '--vrrp', '--log-console', ...files];
    this.#running.push(spawn('ip', ['netns', 'exec', this.#space(name), ...command], { stdio: 'ignore' }));
  }

  trackFile(name: string): string {
    return join(this.#folder, `${name}.hold`);
  }

  /** Replaces the number in the track file of a host. Null removes the file. */
  tell(name: string, number: number | string | null): void {
    const file = this.trackFile(name);
    if (number === null) {
      rmSync(file);
      return;
    }
    writeFileSync(`${file}.new`, `${number}\n`);
    renameSync(`${file}.new`, file);
  }

  /** Whether the kernel of a host has the virtual address now. */
  isHeldBy(name: string): boolean {
    const words = ['-n', this.#space(name), '-o', 'address', 'show', 'dev', 'wire'];
    return execFileSync('ip', words, { encoding: 'utf8', timeout: 5000 }).includes(` ${VIRTUAL}/32 `);
  }

  /** Kills keepalived on a host, so that it cannot clean up. */
  async kill(index: 0 | 1): Promise<void> {
    const child = this.#running[index];
    if (child === undefined) throw new Error('it does not run');
    const ended = new Promise((resolve) => child.once('exit', resolve));
    const files = ['vrrp.pid', 'pid'].map((ending) => join(this.#folder, `${this.names[index]}.${ending}`));
    const pids = files.map((file) => Number(readFileSync(file, 'utf8')));
    // Each process notices when the other one exits, and would then clean up. So both are stopped first.
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    for (const pid of pids) process.kill(pid, 'SIGKILL');
    // If nobody reaps orphans on this machine, their PIDs would count as running.
    for (const file of files) rmSync(file);
    await ended;
  }

  /** The hosts that have the virtual address now. */
  holders(): readonly string[] {
    return this.names.filter((name) => this.isHeldBy(name));
  }

  async close(): Promise<void> {
    const alive = this.#running.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    const ended = alive.map((child) => new Promise((resolve) => child.once('exit', resolve)));
    for (const child of alive) child.kill('SIGTERM');
    await Promise.all(ended);
    await this.#wire.close();
    rmSync(this.#folder, { recursive: true });
  }

  #space(name: string): string {
    return name === 'a' ? this.#wire.near : this.#wire.far;
  }
}
