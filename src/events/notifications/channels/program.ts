import type { RunCommand } from '../../../platform/processes/run-command.js';
import type { Transport } from './channel.js';

export interface ProgramOptions {
  readonly command: readonly string[];
  readonly run: RunCommand;
}

/** How long the program may run, in ms. */
const TIMEOUT_MS = 60_000;

/**
 * Runs a program of the operator on every host. Its last arguments are the event, the group, the old and the new master,
 * the epoch, the sentence about the event, and the reasons. What an event does not have is `-`.
 */
export function createProgram({ command, run }: ProgramOptions): Transport {
  return {
    name: `program ${command[0] ?? ''}`,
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
