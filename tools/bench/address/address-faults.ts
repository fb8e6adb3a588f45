import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { moveAway } from '../../../test/kit/lab/addresses/address-lab.js';
import { between, oneWay } from '../../../test/kit/lab/hosts/cut.js';
import type { Lab } from '../../../test/kit/lab/lab.js';

/** A fault or a request after which the address of a lab moves or is removed. */
export interface AddressFault {
  readonly name: string;
  readonly title: string;
  /** Whether another host gets the address. If not, no host has it until the fault ends. */
  readonly moves: boolean;
  /** Whether it is a switchover, so that the old host can reset idle connections. */
  readonly isPlanned?: boolean;
  /** @returns when it began, on the clock of the watchers */
  readonly happen: (lab: Lab, host: number) => Promise<number> | number;
}

/** What happens to the host that has the address. */
export const ADDRESS_FAULTS: readonly AddressFault[] = [
  {
    name: 'server',
    title: 'the process of the master is killed',
    moves: true,
    happen: (lab, host) => lab.signalServer(host, 'SIGKILL'),
  },
  {
    name: 'monitor',
    title: 'its monitor is killed',
    moves: false,
    happen: (lab, host) => signalMonitor(lab, host, 'SIGKILL'),
  },
  {
    name: 'both',
    title: 'monitor and master are killed',
    moves: true,
    happen: (lab, host) => {
      signalMonitor(lab, host, 'SIGKILL');
      return lab.signalServer(host, 'SIGKILL');
    },
  },
  {
    name: 'hang',
    title: 'its monitor hangs and wakes up',
    moves: false,
    happen: (lab, host) => signalMonitor(lab, host, 'SIGSTOP'),
  },
  {
    name: 'cut',
    title: 'its host is cut off',
    moves: true,
    happen: (lab, host) => lab.cut(between([host], lab.others(host))),
  },
  {
    name: 'one-way',
    title: 'nothing comes from its host any more',
    moves: true,
    happen: (lab, host) => lab.cut(oneWay([host], lab.others(host))),
  },
  {
    name: 'crash',
    title: 'its host crashes and starts anew',
    moves: true,
    happen: async (lab, host) => {
      const atMs = sharedNowMs();
      await lab.crash(host);
      return atMs;
    },
  },
  {
    name: 'move',
    title: 'switchover',
    moves: true,
    isPlanned: true,
    happen: moveAway,
  },
];

function signalMonitor(lab: Lab, host: number, signal: NodeJS.Signals): number {
  const atMs = sharedNowMs();
  lab.host(host).monitor.kill(signal);
  return atMs;
}
