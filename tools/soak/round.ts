// One round of the Redis soak test: one or two random faults, their repair, and the recovery.

import { pause, systemTimers as timers } from '../../src/platform/timers.js';
import type { Lab } from '../../test/kit/lab/lab.js';
import type { Random } from '../random.js';
import type { SoakFault } from './faults.js';

/** The group must be healthy this long after all faults were repaired. */
const SETTLE_TIMEOUT_MS = 60_000;

export interface Round {
  readonly lab: Lab;
  readonly random: Random;
  readonly beganMs: number;
  readonly faults: readonly SoakFault[];
  /** Receives one line for each round that ends well. */
  readonly say: (text: string) => void;
}

/** @returns null if the group recovered; otherwise the reason */
export async function runRound({ lab, random, beganMs, faults: all, say }: Round): Promise<string | null> {
  const names: string[] = [];
  const strike = async (faults: readonly SoakFault[]) => {
    const fault = faults[random.roll(faults.length)];
    const host = 1 + random.roll(lab.hosts.length);
    if (fault === undefined) return null;
    const master = await findMaster(lab);
    names.push(`${fault.name} (host ${host}, master ${master})`);
    await fault.inject({ lab, host, master });
    await pause(timers, 300 + random.roll(4000));
    return fault;
  };
  const first = await strike(all);
  if (random.roll(4) === 0 && first?.isCombined === true) {
    // A fault that was injected twice on one host could not be repaired twice.
    await strike(all.filter((fault) => fault.isCombined && fault !== first));
  }
  const repairedMs = timers.nowMs();
  try {
    await lab.repair();
    await lab.settle(SETTLE_TIMEOUT_MS);
    await waitForReplicas(lab);
  } catch (error) {
    return `after ${names.join(', then ')}: ${String(error)}`;
  }
  const [atS, tookS] = [(repairedMs - beganMs) / 1000, (timers.nowMs() - repairedMs) / 1000];
  say(`${atS.toFixed(1).padStart(7)} s  ${names.join(', then ')}; healthy after ${tookS.toFixed(1)} s`);
  await pause(timers, 300 + random.roll(700));
  return null;
}

/** A monitor that is busy with the first fault of a round may miss a request. */
async function findMaster(lab: Lab): Promise<number> {
  let master = 0;
  const missing = async (): Promise<null> => {
    master = (await lab.master()).number;
    return null;
  };
  await lab.waitFor('a monitor to name the master', () => missing().catch(String), SETTLE_TIMEOUT_MS);
  return master;
}

/**
 * After a partition, TCP may wait for seconds before it retransmits, while Redis reports the link as up. Another
 * partition in that time would leave the master without a replica, and lose writes although it has a majority.
 */
async function waitForReplicas(lab: Lab): Promise<void> {
  const offsetOf = async (host: Lab['hosts'][number]): Promise<number> =>
    Number(/master_repl_offset:(\d+)/.exec(String(await host.ask('redis', 'INFO', 'replication')))?.[1]);
  let wanted: number | null = null;
  const missing = async (): Promise<string | null> => {
    wanted ??= await offsetOf(await lab.master());
    const offsets = await Promise.all(lab.hosts.map(offsetOf));
    return Math.min(...offsets) >= wanted ? null : `they are at ${offsets.join(', ')}`;
  };
  await lab.waitFor('the replicas to catch up', () => missing().catch(String), SETTLE_TIMEOUT_MS);
}
