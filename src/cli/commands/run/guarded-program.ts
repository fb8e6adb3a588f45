import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { constants } from 'node:os';

/**
 * Reads lines `<SECONDS GROUP>`. If the next line does not come in time, or the wrapper has ended, it kills that process
 * group. It is a process of its own, so it also works while the wrapper hangs. The time may end in the middle of a line.
 */
const GUARD = `
limit=1000000 group= text= record='<([0-9.]+) ([0-9]*)>$'
while :; do
  IFS= read -r -t "$limit" piece; status=$?
  text+=$piece
  if [[ $text =~ $record ]]; then limit=\${BASH_REMATCH[1]} group=\${BASH_REMATCH[2]} text=; continue; fi
  ((status == 0)) && continue
  [ -n "$group" ] && kill -KILL -- "-$group" 2>/dev/null
  ((status > 128)) || exit 0
  limit=1000000 group=
done`;

type Environment = Readonly<Record<string, string | undefined>>;

/** A program that cannot outlive its lease, or its wrapper. It has a process group of its own. */
export class GuardedProgram {
  readonly #command: readonly string[];
  readonly #guard = spawn('bash', ['--norc', '-c', GUARD, 'quorate-guard'], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  #child: ChildProcess | null = null;
  #ended: Promise<unknown> = Promise.resolve();

  /** `onUnguarded`: the guard has ended, or could not be started. */
  constructor(command: readonly string[], onUnguarded: () => void) {
    this.#command = command;
    this.#guard.on('exit', onUnguarded).on('error', onUnguarded);
    this.#guard.stdin.on('error', () => undefined);
  }

  /** Undefined while it does not run. */
  get processGroup(): number | undefined {
    return this.#child?.pid;
  }

  /** Resolves with the exit code, as a shell gives it. What the program has left behind is killed then. */
  start(env: Environment, leaseMs: number | null): Promise<number> {
    const [program = '', ...words] = this.#command;
    const child = (this.#child = spawn(program, words, {
      stdio: ['ignore', 'inherit', 'inherit'],
      detached: true,
      env,
    }));
    this.allow(leaseMs);
    const ended = new Promise<number>((resolve) => {
      child.on('error', () => resolve(NOT_FOUND));
      child.on('exit', (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])));
    }).finally(() => {
      this.#signalGroup('SIGKILL');
      this.#child = null;
      this.allow(null);
    });
    this.#ended = ended;
    return ended;
  }

  /** It is killed after this time, unless that is changed before. Null: there is no limit. */
  allow(leaseMs: number | null): void {
    const seconds = leaseMs === null ? 1e6 : Math.max(1, leaseMs) / 1000;
    this.#guard.stdin.write(`<${seconds.toFixed(3)} ${this.processGroup ?? ''}>\n`);
  }

  signal(signal: number): void {
    this.#child?.kill(signal);
  }

  /** Asks it to end, and lets the guard kill it after the limit. */
  async stop(limitMs: number): Promise<void> {
    this.#signalGroup(limitMs > 0 ? 'SIGTERM' : 'SIGKILL');
    this.allow(limitMs);
    await this.#ended;
  }

  async close(): Promise<void> {
    await this.stop(0);
    this.#guard.stdin.end();
  }

  /** @returns whether any process was left */
  #signalGroup(signal: NodeJS.Signals): boolean {
    try {
      return this.processGroup !== undefined && process.kill(-this.processGroup, signal);
    } catch {
      return false;
    }
  }
}

const NOT_FOUND = 127;
