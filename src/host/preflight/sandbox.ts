// Runs a command as the monitor would: in a transient systemd unit with the user and the restrictions of its service.

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import { runToEnd, type CommandResult } from '../../platform/processes/run-command.js';
import type { Timers } from '../../platform/timers.js';

export type Sandbox =
  | { readonly kind: 'ready'; run(command: readonly string[], timeoutMs: number): Promise<CommandResult> }
  | { readonly kind: 'unavailable'; readonly reason: string };

const UNIT = 'quorated.service';
/** For systemd, on top of the command's own time. */
const START_TIMEOUT_MS = 10_000;
/** These say what the service runs and when, or remove something of it when a unit stops. */
const LIFE_CYCLE =
  /^(?:Exec(?:Start|Stop|Reload|Condition)|Restart|Timeout|Kill|Standard|Watchdog|Runtime|StartLimit|(?:Type|PIDFile|NotifyAccess|RemainAfterExit|RemoveIPC|Sockets|SuccessExitStatus)=)/;

/** Null if the monitor is no service of systemd here. */
export async function openSandbox(timers: Timers): Promise<Sandbox | null> {
  const unit = existsSync('/run/systemd/system') ? await readUnit() : null;
  if (unit === null) return null;
  if (process.getuid?.() !== 0) return { kind: 'unavailable', reason: 'that needs root' };
  const properties = sandboxSettings(unit).map((setting) => `--property=${setting}`);
  const run = (command: readonly string[], timeoutMs: number): Promise<CommandResult> => {
    // The shell gives the usual exit codes and messages for a program that cannot be started. systemd expands `$`.
    const words = ['/bin/sh', '-c', 'exec "$@"', 'sh', ...command].map((word) => word.replaceAll('$', () => '$$'));
    const limits = [`--property=RuntimeMaxSec=${timeoutMs}ms`, '--property=KillSignal=SIGKILL'];
    const start = ['systemd-run', '--quiet', '--wait', '--pipe', '--collect', ...properties, ...limits, '--'];
    return runToEnd({ command: [...start, ...words], timeoutMs: timeoutMs + START_TIMEOUT_MS, timers });
  };
  const { problem } = await run(['true'], START_TIMEOUT_MS);
  return problem === null ? { kind: 'ready', run } : { kind: 'unavailable', reason: problem };
}

/** The settings of a unit and its drop-ins that affect a child process, in their order. */
function sandboxSettings(unit: string): readonly string[] {
  const sections = unit.replaceAll('\\\n', ' ').split(/^(?=\[)/m);
  return sections
    .filter((section) => section.startsWith('[Service]'))
    .flatMap((section) => section.split('\n'))
    .map((line) => line.trim().replace(/\s*=\s*/, '='))
    .filter((line) => /^\w+=/.test(line) && !LIFE_CYCLE.test(line));
}

function readUnit(): Promise<string | null> {
  return promisify(execFile)('systemctl', ['cat', UNIT], { timeout: START_TIMEOUT_MS }).then(
    ({ stdout }) => stdout,
    () => null,
  );
}
