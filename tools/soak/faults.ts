// The faults of the Redis soak test.

import { pause, systemTimers as timers } from '../../src/platform/timers.js';
import { between, oneWay } from '../../test/kit/lab/hosts/cut.js';
import type { Lab } from '../../test/kit/lab/lab.js';
import { closeServerPort, floodMonitors, slowDisks, stopSaving } from '../../test/kit/lab/persistent-faults.js';

/** The target host, and the current master's host. */
interface Target {
  readonly lab: Lab;
  readonly host: number;
  readonly master: number;
}

export interface SoakFault {
  readonly name: string;
  /**
   * Whether it may be combined with another fault. Killing or stopping a monitor may not: if the host were also
   * partitioned, nothing could fence its server. Nor may faults that need a reply from the server.
   */
  readonly isCombined: boolean;
  inject(aim: Target): Promise<void>;
}

export const SOAK_FAULTS: readonly SoakFault[] = [
  combined('partitioned', async ({ lab, host }) => void lab.cut(between([host], lab.others(host)))),
  combined('cannot send', async ({ lab, host }) => void lab.cut(oneWay([host], lab.others(host)))),
  combined('cannot receive', async ({ lab, host }) => void lab.cut(oneWay(lab.others(host), [host]))),
  combined('partitioned from one peer', async ({ lab, host }) => void lab.cut(between([host], [next(lab, host)]))),
  combined('partitioned with the clients', async ({ lab, host }) => {
    void lab.cut(between([host, lab.clientHost], lab.others(host, lab.clientHost)));
  }),
  combined('link flaps', async ({ lab, host }) => {
    for (let time = 0; time < 5; time++) {
      lab.cut(between([host], lab.others(host)));
      await pause(timers, 150);
      lab.heal();
      await pause(timers, 150);
    }
  }),
  combined('server killed', async ({ lab, host }) => void lab.signalServer(host, 'SIGKILL')),
  combined('server hung', async ({ lab, host }) => void lab.signalServer(host, 'SIGSTOP')),
  combined('all disks slow', async ({ lab }) => slowDisks(lab)),
  combined('its port closed', async ({ lab, host }) => closeServerPort(lab, host)),
  combined('request flood', async ({ lab }) => floodMonitors(lab)),
  alone('cannot save', async ({ lab, host }) => stopSaving(lab, host)),
  alone('monitor killed', async ({ lab, host }) => lab.host(host).monitor.kill('SIGKILL')),
  alone('monitor hung', async ({ lab, host }) => lab.host(host).monitor.kill('SIGSTOP')),
  alone('both other monitors killed', async ({ lab, master }) => {
    for (const other of rest(lab, master)) lab.host(other).monitor.kill('SIGKILL');
  }),
  alone('crashed', async ({ lab, host }) => lab.crash(host)),
  alone("both replicas' hosts crashed", async ({ lab, master }) => {
    await Promise.all(rest(lab, master).map((other) => lab.crash(other)));
  }),
];

type Inject = SoakFault['inject'];

function combined(name: string, inject: Inject): SoakFault {
  return { name, isCombined: true, inject };
}

function alone(name: string, inject: Inject): SoakFault {
  return { name, isCombined: false, inject };
}

function rest(lab: Lab, master: number): readonly number[] {
  return lab.hosts.map(({ number }) => number).filter((host) => host !== master);
}

function next(lab: Lab, host: number): number {
  return (host % lab.hosts.length) + 1;
}
