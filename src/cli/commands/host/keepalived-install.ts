// Validates and installs keepalived.conf, and reloads keepalived.

import { readFile, rm, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AppError, errorCode, errorMessage } from '../../../platform/errors.js';
import { replaceKeepingOwner } from '../../../platform/files/replace-file.js';
import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { runningKeepalived } from '../../../host/virtual-address/keepalived/keepalived-process.js';

/** Returns null if the file does not exist. Throws E_KEEPALIVED_FILE if it is unreadable. */
export async function readExisting(file: string): Promise<string | null> {
  try {
    return await readFile(file, 'utf8');
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return null;
    throw fileError('read', file, error);
  }
}

/**
 * Replaces the file atomically and durably, preserving its owner and mode. A new file is world-readable unless it
 * contains a secret. Throws E_KEEPALIVED_FILE.
 */
export async function replaceFile(named: string, text: string, hasSecret: boolean): Promise<void> {
  await replaceKeepingOwner(named, text, hasSecret ? 0o640 : 0o644).catch((error: unknown) => {
    throw fileError('write', named, error);
  });
}

function fileError(what: 'read' | 'write', file: string, cause: unknown): AppError {
  const reason = errorMessage(cause);
  const hint =
    errorCode(cause) === 'ENOENT'
      ? 'Install keepalived, or create the directory.'
      : 'Run this as root: ts print keepalived --write.';
  return new AppError('E_KEEPALIVED_FILE', `cannot ${what} ${file}: ${reason}`, { cause, hint });
}

export type KeepalivedVerdict =
  | { readonly kind: 'accepted' }
  /** keepalived is not installed. */
  | { readonly kind: 'missing' }
  | { readonly kind: 'refused'; readonly output: string };

const CHECK_TIMEOUT_MS = 10_000;
const MAX_OUTPUT_BYTES = 256 * 1024;

/** Runs `keepalived -t`. It looks up interfaces and addresses, so the text must be the local host's. */
export async function checkWithKeepalived(program: string | null, text: string): Promise<KeepalivedVerdict> {
  if (program === null) return { kind: 'missing' };
  const directory = await mkdtemp(join(tmpdir(), 'quorate-keepalived-'));
  try {
    const file = join(directory, 'keepalived.conf');
    await writeFile(file, text, { mode: 0o600 });
    return await run(program, file);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function run(program: string, file: string): Promise<KeepalivedVerdict> {
  const limits = { timeout: CHECK_TIMEOUT_MS, killSignal: 'SIGKILL', maxBuffer: MAX_OUTPUT_BYTES } as const;
  return new Promise((resolve) => {
    execFile(program, ['-t', '-f', file], limits, (error, stdout, stderr) => {
      if (error === null) return resolve({ kind: 'accepted' });
      const output = `${stdout}${stderr}`.replaceAll(`${file}: `, '').trim();
      const late = error.killed === true ? `timed out after ${CHECK_TIMEOUT_MS} ms` : error.message;
      return resolve({ kind: 'refused', output: output === '' ? late : output });
    });
  });
}

/** Throws E_KEEPALIVED if keepalived is not running: a stale PID may belong to a process that SIGHUP would kill. */
export async function reloadKeepalived(pidFile: string): Promise<number> {
  const pid = await runningKeepalived(pidFile);
  if (pid === null) {
    const hint = 'Start it with systemctl start keepalived, or set monitor.keepalived.pid_file.';
    throw new AppError('E_KEEPALIVED', `keepalived is not running according to ${pidFile}`, { hint });
  }
  try {
    process.kill(pid, 'SIGHUP');
  } catch (cause) {
    const reason = errorMessage(cause);
    const hint = 'Run this as root, or systemctl reload keepalived.';
    throw new AppError('E_KEEPALIVED', `keepalived (process ${pid}) cannot be reloaded: ${reason}`, {
      cause,
      hint,
    });
  }
  return pid;
}
