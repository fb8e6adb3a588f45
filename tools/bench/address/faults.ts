// The faults that the address benchmark injects on the host that holds the virtual address.

import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { switchOverFrom } from '../../../test/kit/lab/addresses/address-lab.js';
import { between, oneWay } from '../../../test/kit/lab/hosts/cut.js';
import type { Lab } from '../../../test/kit/lab/lab.js';

export interface AddressFault {
  readonly name: string;
  readonly title: string;
  /** Whether another host takes over the address. Otherwise no host holds it until the fault is repaired. */
  readonly moves: boolean;
  /** In a switchover, the old host can reset idle connections. */
  readonly isPlanned?: boolean;
  /** @returns when the fault began, on the shared clock */
  readonly inject: (lab: Lab, host: number) => Promise<number> | number;
}

export const ADDRESS_FAULTS: readonly AddressFault[] = [
  {
    name: 'server',
    title: 'the master is killed',
    moves: true,
    inject: (lab, host) => lab.signalServer(host, 'SIGKILL'),
  },
  {
    name: 'monitor',
    title: 'its monitor is killed',
    moves: false,
    inject: (lab, host) => signalMonitor(lab, host, 'SIGKILL'),
  },
  {
    name: 'both',
    title: 'monitor and master are killed',
    moves: true,
    inject: (lab, host) => {
      signalMonitor(lab, host, 'SIGKILL');
      return lab.signalServer(host, 'SIGKILL');
    },
  },
  {
    name: 'hang',
    title: 'its monitor hangs and resumes',
    moves: false,
    inject: (lab, host) => signalMonitor(lab, host, 'SIGSTOP'),
  },
  {
    name: 'cut',
    title: 'its host is partitioned',
    moves: true,
    inject: (lab, host) => lab.cut(between([host], lab.others(host))),
  },
  {
    name: 'one-way',
    title: 'its host can receive but not send',
    moves: true,
    inject: (lab, host) => lab.cut(oneWay([host], lab.others(host))),
  },
  {
    name: 'crash',
    title: 'its host crashes and reboots',
    moves: true,
    inject: async (lab, host) => {
      const atMs = sharedNowMs();
      await lab.crash(host);
      return atMs;
    },
  },
  {
    name: 'switchover',
    title: 'switchover',
    moves: true,
    isPlanned: true,
    inject: switchOverFrom,
  },
];

function signalMonitor(lab: Lab, host: number, signal: NodeJS.Signals): number {
  const atMs = sharedNowMs();
  lab.host(host).monitor.kill(signal);
  return atMs;
}
