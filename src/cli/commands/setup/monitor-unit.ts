// Starts the monitor of this host under systemd, and takes that back.

import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { MonitorConfig } from '../../../config/config.js';
import { AppError } from '../../../platform/errors.js';
import { packageFile } from '../../../platform/files/package-file.js';
import { runToEnd } from '../../../platform/processes/run-command.js';
import { systemTimers } from '../../../platform/timers.js';

const TIMEOUT_MS = 120_000;

/** Exists from the first start of a monitor until `quorate-open`. Must match conf/systemd/quorate-gate@.service. */
export const GUARDED_PORTS = '/var/lib/quorate-gate/ports';

/** @throws AppError E_SETUP */
export async function systemctl(...args: readonly string[]): Promise<void> {
  const command = ['systemctl', ...args];
  const { problem } = await runToEnd({ command, timeoutMs: TIMEOUT_MS, timers: systemTimers });
  if (problem === null) return;
  throw new AppError('E_SETUP', `${command.join(' ')} failed: ${problem}`, {
    hint: `See journalctl -u ${args.at(-1)}, and then repeat the command.`,
  });
}

export function isMonitorEnabled(): boolean {
  return spawnSync('systemctl', ['is-enabled', '--quiet', 'quorated']).status === 0;
}

/**
 * Call this before the first start of the monitor. The returned function stops all of Quorate's units, opens the ports
 * that they have closed, and deletes the files that the monitor has created.
 */
export function planRemoval({ stateFile }: MonitorConfig): () => Promise<void> {
  const dataDir = dirname(stateFile);
  const files = () => (existsSync(dataDir) ? readdirSync(dataDir, { withFileTypes: true }) : []);
  const earlier = new Set(files().map(({ name }) => name));
  // An earlier monitor may have closed the port of a former master.
  const wasGuarded = existsSync(GUARDED_PORTS);
  return async () => {
    await systemctl('disable', '--now', 'quorated');
    await systemctl('stop', 'quorate-*');
    if (!wasGuarded && existsSync(GUARDED_PORTS)) {
      const command = [fileURLToPath(packageFile('bin/quorate-open'))];
      const { problem } = await runToEnd({ command, timeoutMs: TIMEOUT_MS, timers: systemTimers });
      if (problem !== null) throw new Error(problem);
    }
    for (const file of files()) if (file.isFile() && !earlier.has(file.name)) await rm(join(dataDir, file.name));
  };
}
