import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import type { Lab } from '../../../test/kit/lab/lab.js';
import { closeServerPort, sendCostlyQuestions, slowDisks, stopSaving } from '../../../test/kit/lab/lasting-faults.js';
import type { SplitScenario } from './split-scenarios.js';

/** How long the fault lasts before the master is lost. */
const EARLIER_MS = 3000;

/** The master is lost during an ordinary fault that does not end. */
export const LASTING_FAULT_SCENARIOS: readonly SplitScenario[] = [
  scenario(
    'slow-disks',
    'each fsync of the monitors takes 150 ms longer, kill -9 of the master',
    async (lab, master) => {
      slowDisks(lab);
      await pause(timers, EARLIER_MS);
      return lab.signalServer(master, 'SIGKILL');
    },
  ),
  scenario('closed-port', "a firewall closes port 6379 of the master's host, 26379 stays open", async (lab, master) => {
    return closing(lab, master);
  }),
  scenario(
    'strangers',
    'a stranger sends costly questions without a pause, kill -9 of the master',
    async (lab, master) => {
      sendCostlyQuestions(lab);
      await pause(timers, EARLIER_MS);
      return lab.signalServer(master, 'SIGKILL');
    },
  ),
  scenario('cannot-save', 'the master cannot save any more, and refuses writes', async (lab, master) => {
    const beganMs = sharedNowMs();
    await stopSaving(lab, master);
    return beganMs;
  }),
  scenario('all-at-once', 'slow disks, strangers, and then the port is closed', async (lab, master) => {
    slowDisks(lab);
    sendCostlyQuestions(lab);
    await pause(timers, EARLIER_MS);
    return closing(lab, master);
  }),
];

function scenario(name: string, title: string, fault: SplitScenario['fault']): SplitScenario {
  return { name, title, maxRuns: 100, yardstickRuns: 100, fault, aftermath: async () => undefined };
}

function closing(lab: Lab, master: number): number {
  const beganMs = sharedNowMs();
  closeServerPort(lab, master);
  return beganMs;
}
