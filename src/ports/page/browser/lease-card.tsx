// The card that shows the master's remaining lease, each monitor's promise, and the location of the virtual addresses.

import type { GroupDetails } from '../../../api/live.js';
import type { VirtualAddressDocument } from '../../../api/virtual-addresses.js';
import { ageText, hostOf } from './format.js';
import { useHostNames } from './host-names.js';

export function LeaseCard({ group, addresses }: Pick<GroupDetails, 'group' | 'addresses'>) {
  const { lease, monitors } = group;
  const nameOf = useHostNames();
  const promises = lease.promises.filter(({ local_monitor: localMonitor }) => localMonitor === lease.local_monitor);
  const remainingOf = (monitor: string): number | null =>
    promises.find((each) => each.monitor === monitor)?.remaining_ms ?? null;
  const longest = Math.max(1, lease.remaining_ms ?? 0, ...promises.map(({ remaining_ms }) => remaining_ms));
  return (
    <section class="card">
      <h2>Lease{addresses.addresses.length > 0 && ' and virtual address'}</h2>
      {!lease.is_enabled && <p class="muted">This group does not use a lease.</p>}
      {lease.is_enabled && (
        <>
          <table class="lease">
            <tbody>
              <tr class="master">
                <th scope="row">Lease of {nameOf(group.master ?? '')}</th>
                <Remaining ms={lease.remaining_ms} longest={longest} />
              </tr>
              {monitors.map(({ monitor }) => (
                <tr key={monitor}>
                  <th scope="row">Promise from {nameOf(hostOf(monitor))}</th>
                  <Remaining ms={remainingOf(monitor)} longest={longest} />
                </tr>
              ))}
            </tbody>
          </table>
          <p class="muted">Requires {lease.needed} promises, renewed continuously.</p>
        </>
      )}
      {addresses.addresses.map((each) => (
        <p key={each.address}>{addressText(each, { group, addresses }, nameOf)}</p>
      ))}
    </section>
  );
}

/** Two table cells: a bar, and the time in seconds. */
function Remaining({ ms, longest }: { ms: number | null; longest: number }) {
  return (
    <>
      <td>
        <div class="bar">
          <div style={{ width: `${(100 * (ms ?? 0)) / longest}%` }} />
        </div>
      </td>
      <td class="number">{ms === null ? 'none' : secondsText(ms)}</td>
    </>
  );
}

/**
 * Only the monitor that holds an address knows since when. Every monitor knows when it expires, because it expires with
 * the lease.
 */
function addressText(
  { address, is_assigned, held_seconds }: VirtualAddressDocument,
  { group, addresses: { monitor, local_monitor: localMonitor } }: Pick<GroupDetails, 'group' | 'addresses'>,
  nameOf: (host: string) => string,
): string {
  if (!is_assigned && localMonitor === null) return `${address} is not assigned to any host.`;
  const since = held_seconds === null ? '' : ` for ${ageText(held_seconds * 1000)}`;
  const location = is_assigned
    ? `has been on ${nameOf(hostOf(monitor))}${since}`
    : `is assigned to ${nameOf(hostOf(localMonitor ?? ''))}`;
  const { remaining_ms } = group.lease;
  const expiry =
    remaining_ms === null ? '' : ` It expires in ${secondsText(remaining_ms)} unless the lease is renewed.`;
  return `${address} ${location}.${expiry}`;
}

function secondsText(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
