// Runs an operator's program for each event, on every host.

import type { RunCommand } from '../../../platform/processes/run-command.js';
import type { Transport } from './channel.js';

export interface ProgramOptions {
  readonly command: readonly string[];
  readonly run: RunCommand;
}

const TIMEOUT_MS = 60_000;

/** Appends the event, group, old master, new master, epoch, text and details as arguments. A missing value is `-`. */
export function createProgram({ command, run }: ProgramOptions): Transport {
  return {
    isLocal: true,
    collectMs: 0,
    maxBatchSize: 1,
    send: async ([{ event, group, data, master, epoch, text, details }]) => {
      const former = typeof data['former'] === 'string' ? data['former'] : '-';
      const args = [event, group, former, master ?? '-', String(epoch), text, details.join('; ') || '-'];
      const problem = await run([...command, ...args], TIMEOUT_MS);
      if (problem !== null) throw new Error(problem);
    },
  };
}
