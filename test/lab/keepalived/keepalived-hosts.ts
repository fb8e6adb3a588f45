import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { renderFiles } from '../../../packages/keepalived-conf/plan/render.js';
import { runCommand } from '../../kit/run-command.js';

/** The address that moves between the hosts. */
const VIRTUAL = '10.98.0.100';

/** Two hosts on one network, each with its generated keepalived.conf. Needs root. */
export class KeepalivedHosts {
  readonly names = ['a', 'b'] as const;
  readonly #folder = mkdtempSync(join(tmpdir(), 'quorate-vrrp-'));
  readonly #running: ChildProcess[] = [];

  async open(advertMs: number): Promise<void> {
    for (const name of this.names) await runCommand('ip', ['netns', 'add', space(name)]);
    const wire = ['link', 'add', 'wire', 'type', 'veth', 'peer', 'name', 'wire', 'netns', space('b')];
    await runCommand('ip', ['-n', space('a'), ...wire]);
    for (const [index, name] of this.names.entries()) {
      await runCommand('ip', ['-n', space(name), 'address', 'add', `10.98.0.${index + 1}/24`, 'dev', 'wire']);
      for (const device of ['lo', 'wire']) await runCommand('ip', ['-n', space(name), 'link', 'set', device, 'up']);
      this.start(name, advertMs);
    }
  }

  start(name: string, advertMs: number): void {
    const hosts = this.names.map((host, index) => ({ name: host, address: `10.98.0.${index + 1}`, interface: 'wire' }));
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
    const options = [
      '--dont-fork',
      '--vrrp',
      '--log-console',
      '-f',
      path('conf'),
      '-p',
      path('pid'),
      '-r',
      path('vrrp.pid'),
    ];
    this.#running.push(spawn('ip', ['netns', 'exec', space(name), 'keepalived', ...options], { stdio: 'ignore' }));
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
    const words = ['-n', space(name), '-o', 'address', 'show', 'dev', 'wire'];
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
    for (const name of this.names) await runCommand('ip', ['netns', 'delete', space(name)]).catch(() => '');
    rmSync(this.#folder, { recursive: true });
  }
}

function space(name: string): string {
  return `quorate-vrrp-${name}-${process.pid}`;
}
