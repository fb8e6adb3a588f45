import { claimLabDirectory, removeLab, removeLeftovers } from './leftovers.js';

/** The folder and the namespaces of this process's lab, for as long as it is open. */
export interface LabLife {
  readonly dir: string;
  /** Ends every process in its namespaces, and removes all of it. */
  readonly close: () => void;
}

/** Begins a lab. A process may have only one open lab. A run that is interrupted leaves nothing behind. */
export function beginLab(): LabLife {
  removeLeftovers();
  const remove = () => removeLab(process.pid);
  process.once('exit', remove);
  const signals = watchSignals();
  const close = () => {
    signals.stop();
    process.off('exit', remove);
    remove();
  };
  return { dir: claimLabDirectory(), close };
}

/** When a signal ends the process, the event `exit` ends the lab, too. */
function watchSignals(): { stop(): void } {
  const ends = (['SIGTERM', 'SIGHUP', 'SIGINT'] as const).map((signal) => {
    const end = () => process.exit(signal === 'SIGINT' ? 130 : 143);
    process.on(signal, end);
    return () => process.off(signal, end);
  });
  return {
    stop: () => {
      for (const end of ends) end();
    },
  };
}
