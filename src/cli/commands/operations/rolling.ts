// `ts rolling`: the monitors drain the hosts in turn, and this process runs the operator's command for each, because only
// it has the operator's rights.

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { CLIENT_REPORT_MS, operationDocumentSchema, type CommandReport } from '../../../api/operation.js';
import { parseAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../platform/values/printable.js';
import { retry } from '../../client/retry.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { readTimeoutMs } from '../../terminal/timeout.js';
import { follow, Output, runOperation, withFallback, type CommandRunner, type OperationOptions } from './follow.js';
import { fetchOperations } from './manage.js';

interface RollingOptions extends OperationOptions {
  readonly spread: boolean | undefined;
  readonly resume: boolean | undefined;
  readonly fullStop: string | undefined;
}

const TRANSIENT = ['E_BUSY', 'E_NO_QUORUM', 'E_STARTING', 'E_TIMEOUT', 'E_UNREACHABLE'] as const;
/** By then the monitors have noticed that an earlier client has exited. */
const TAKEOVER_MS = 4 * CLIENT_REPORT_MS;

export async function rolling(io: Io, command: readonly string[], options: RollingOptions): Promise<number> {
  const { spread, resume, fullStop, dryRun } = options;
  const runCommand = commandRunner(io, command, options);
  const { operations = [] } = resume === true && dryRun !== true ? await fetchOperations(io, options) : {};
  const running = operations.find(({ kind, state }) => kind === 'rolling' && state === 'running');
  if (running !== undefined) return follow(new Output(io, options), running, runCommand);
  return runOperation(io, options, { kind: 'rolling', spread, resume, full_stop: fullStop !== undefined }, runCommand);
}

function commandRunner(io: Io, command: readonly string[], options: RollingOptions): CommandRunner {
  const [client, timers] = [randomUUID(), io.timers ?? systemTimers];
  const policy = { codes: TRANSIENT, timeoutMs: readTimeoutMs(options.timeout) };
  return async (operation) => {
    const { id, step } = operation;
    const { host = '', phase = 'maintain' } = operation.command ?? {};
    if (phase !== 'maintain' && options.fullStop === undefined)
      throw new AppError('E_USAGE', `operation ${id} is a full stop`, { hint: 'Repeat the command with --full-stop.' });
    // The monitors supply this name, and the stop command passes it to a shell.
    parseAddress(host);
    const args = (phase === 'stop' ? ['sh', '-c', options.fullStop ?? ''] : command).map((arg) =>
      arg.replaceAll('{host}', host),
    );
    const monitors = await withFallback(io, options, operation);
    const report = (state: Pick<CommandReport, 'is_running' | 'problem'>) => {
      const change = { body: { step, client, ...state }, read: operationDocumentSchema };
      return withMonitor(io, monitors, (each) => each.change('POST', `/api/v1/operations/${id}/continue`, change));
    };
    const claim = () => retry(io, policy, () => report({ is_running: true }));
    const claimed = await retry(io, { codes: ['E_LOCKED'], timeoutMs: TAKEOVER_MS }, claim);
    // The monitor that has asked for the command was behind.
    if (claimed.step !== step || claimed.command === null) return;
    const advice = `To continue, repeat the command with --resume. To abort: ts operation cancel ${id}`;
    io.setInterruptMessage?.(
      `\nts: interrupted. A host may be drained, and its command may still be running. ${advice}\n`,
    );
    const verb = { maintain: 'Maintaining', stop: 'Stopping', start: 'Starting' }[phase];
    (options.json === true ? io.stderr : io.stdout).write(`${printable(`${verb} ${host}: ${args.join(' ')}`)}\n`);
    const keepReporting = (): void => {
      cancelReport = timers.after(CLIENT_REPORT_MS, keepReporting);
      // The command may be restarting the monitors.
      report({ is_running: true }).catch(() => undefined);
    };
    let cancelReport = timers.after(CLIENT_REPORT_MS, keepReporting);
    const problem = await (io.runProgram?.(args) ?? runFor(io, options, host, args)).finally(() => cancelReport());
    await retry(io, policy, () => report({ problem: problem ?? undefined }));
  };
}

/** Returns why the command has failed; null if it has not. */
async function runFor(
  { env }: Io,
  { json }: RollingOptions,
  host: string,
  [program = '', ...args]: readonly string[],
): Promise<string | null> {
  // With --json, stdout is reserved for the result.
  const child = spawn(program, args, { stdio: [0, json === true ? 2 : 1, 2], env: { ...env, QUORATE_HOST: host } });
  const problem = await once(child, 'exit').then(
    () => (child.exitCode === 0 ? null : `it exited with ${child.exitCode ?? child.signalCode}`),
    String,
  );
  return problem && printable(`the command for ${host} failed: ${problem}`).slice(0, 1000);
}
