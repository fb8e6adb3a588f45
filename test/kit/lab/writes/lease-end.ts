// Judges a lease by the deadline that its monitor reports, because a stopwatch would also measure the machine's load.

import { expect } from 'chai';
import type { GroupDocument } from '../../../../src/api/group.js';
import { sharedNowMs } from '../clients/client-plan.js';
import type { Write } from './write-history.js';

/**
 * Call it after a fault that prevents further renewals. Under load, a lease is longer than configured.
 * @returns when the last promise for the lease expires at the latest, on the shared clock
 */
export async function leaseEndOf(ofLocalMonitor: Promise<GroupDocument>): Promise<number> {
  const { promises } = (await ofLocalMonitor).lease;
  return sharedNowMs() + Math.max(0, ...promises.map(({ remaining_ms }) => remaining_ms));
}

/** Fails if the server has acknowledged a write that was sent after `endMs`. */
export function expectNoWriteAfter(endMs: number, server: string, writes: readonly Write[]): void {
  const acknowledged = writes.filter((write) => write.server === server && write.outcome === 'acknowledged');
  expect(acknowledged, 'the writes under the lease').not.to.be.empty;
  expect(
    acknowledged.filter(({ sentMs }) => sentMs > endMs),
    `writes after ${endMs}`,
  ).to.deep.equal([]);
}
