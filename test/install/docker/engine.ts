import { spawn } from 'node:child_process';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readNode } from '../../../tools/package/node-binary.js';
import { ROOT } from '../../../tools/root.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';

const MAKE_TIMEOUT_MS = 900_000;
const RUN_TIMEOUT_MS = 180_000;

/** A container engine of its own, with the images that `docker/compose.yaml` names. */
export interface Engine {
  /** Runs shell lines in `docker/`, as a user would. @returns their output */
  run(typed: string): Promise<string>;
  /** Stops and removes all containers. */
  close(): Promise<void>;
}

export async function startEngine(): Promise<Engine> {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-engine-'));
  const log = openSync(join(dir, 'log'), 'a');
  const words = ['--net', '--mount', '--pid', '--mount-proc', '--fork', '--kill-child', 'sh', script('engine.sh'), dir];
  const engine = spawn('unshare', words, { stdio: ['ignore', log, log] });
  closeSync(log);
  const ended = once(engine, 'exit');
  // All containers exit with the first process of their namespace, which exits with `unshare`.
  const remove = () => {
    engine.kill('SIGKILL');
    rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  };
  process.once('exit', remove);
  const close = async () => {
    process.off('exit', remove);
    remove();
    await ended;
  };
  try {
    await waitFor('the engine', () => existsSync(join(dir, 'docker.sock')), RUN_TIMEOUT_MS);
    await makeImages(engine.pid ?? 0);
  } catch (error) {
    await close();
    throw error;
  }
  return { run: (typed) => runCommand('sh', [script('compose.sh'), dir, ROOT, typed], RUN_TIMEOUT_MS), close };
}

async function makeImages(engine: number): Promise<void> {
  const npm = join((await runCommand('npm', ['root', '--global'])).trim(), 'npm');
  const first = readFileSync(`/proc/${engine}/task/${engine}/children`, 'latin1').trim();
  const inside = ['--target', first, '--net', '--mount', '--pid'];
  const make = ['sh', script('make-images.sh'), ROOT, process.execPath, npm, readNode(process.execPath).licenseFile];
  await runCommand('nsenter', [...inside, ...make], MAKE_TIMEOUT_MS);
}

function script(name: string): string {
  return join(import.meta.dirname, name);
}
