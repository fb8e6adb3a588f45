// Stops the Sentinel of this host, and keeps it from starting at boot.

import type { Address } from '../../../platform/endpoint/host-port.js';
import { whyUnreachable } from '../../../platform/endpoint/reachability.js';
import type { Step } from '../../../platform/files/steps.js';
import { unitsNamed, type Unit } from '../../../platform/processes/systemd-units.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import type { Progress } from './progress.js';
import { systemctl } from './monitor-unit.js';

export interface LocalSentinel {
  /** The path of its sentinel.conf. */
  readonly file: string;
  readonly address: Address;
  /** Whether systemd runs the monitor, and so perhaps Sentinel. */
  readonly isService: boolean;
}

const POLL_MS = 50;

/** Null if there is nothing left to do. Without a unit, the step waits for the operator. */
export async function stopStep(sentinel: LocalSentinel, progress: Progress): Promise<Step | null> {
  const unit = sentinel.isService ? unitOf(sentinel.file) : undefined;
  const isListening = async () => (await whyUnreachable(sentinel.address)) === null;
  const wasRunning = await isListening();
  if (unit !== undefined && (wasRunning || unit.isEnabled)) {
    return {
      text: `stop and disable ${unit.name}`,
      apply: () => systemctl('disable', '--now', unit.name),
      undo: async () => {
        if (wasRunning) await systemctl('start', unit.name);
        if (unit.isEnabled) await systemctl('enable', unit.name);
      },
    };
  }
  const apply = async (): Promise<void> => {
    progress.say(`Stop the Sentinel of ${sentinel.file} now, and keep it from starting again.`);
    const untilMs = systemTimers.nowMs() + progress.timeoutMs;
    for (; await isListening(); await pause(systemTimers, POLL_MS)) {
      progress.throwIfInterrupted();
      if (systemTimers.nowMs() >= untilMs) throw new Error('it is still running');
    }
  };
  return wasRunning ? { text: 'wait until you have stopped Sentinel', apply, undo: () => Promise.resolve() } : null;
}

/** The unit whose command names the file, such as redis-sentinel.service or valkey-sentinel.service. */
function unitOf(file: string): Unit | undefined {
  return unitsNamed('*sentinel*.service').find(({ command }) => command.includes(file));
}
