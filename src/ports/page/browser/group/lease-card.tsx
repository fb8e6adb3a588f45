import type { GroupDetails } from '../../../../api/live.js';
import type { VirtualAddressDocument } from '../../../../api/virtual-addresses.js';
import { ageText } from '../pieces/age.js';
import { hostOf } from '../pieces/host.js';

/** How long the master may still take writes, who has promised that, and where the virtual addresses are. */
export function LeaseCard({ group, addresses }: Pick<GroupDetails, 'group' | 'addresses'>) {
  const { lease, monitors } = group;
  const promises = lease.promises.filter(({ local_monitor: localMonitor }) => localMonitor === lease.local_monitor);
  const leftOf = (monitor: string): number | null => promises.find((each) => each.monitor === monitor)?.left_ms ?? null;
  const longest = Math.max(1, lease.held_ms ?? 0, ...promises.map(({ left_ms }) => left_ms));
  return (
    <section class="card">
      <h2>Lease{addresses.addresses.length > 0 && ' and address'}</h2>
      {!lease.is_on && <p class="faint">This group has no lease.</p>}
      {lease.is_on && (
        <>
          <table class="lease">
            <tbody>
              <tr class="master">
                <th scope="row">{group.master} may take writes</th>
                <TimeLeft ms={lease.held_ms} longest={longest} />
              </tr>
              {monitors.map(({ monitor }) => (
                <tr key={monitor}>
                  <th scope="row">promise of {hostOf(monitor)}</th>
                  <TimeLeft ms={leftOf(monitor)} longest={longest} />
                </tr>
              ))}
            </tbody>
          </table>
          <p class="faint">{lease.needed} promises are needed. The monitors renew them all the time.</p>
        </>
      )}
      {addresses.addresses.map((each) => (
        <p key={each.address}>{addressText(each, { group, addresses })}</p>
      ))}
    </section>
  );
}

/** Two cells: the time as a bar, and in seconds. */
function TimeLeft({ ms, longest }: { ms: number | null; longest: number }) {
  return (
    <>
      <td>
        <div class="bar">
          <div style={{ width: `${(100 * (ms ?? 0)) / longest}%` }} />
        </div>
      </td>
      <td class="number">{ms === null ? 'no' : secondsText(ms)}</td>
    </>
  );
}

/**
 * Only the monitor on the host that has the address knows for how long. But all monitors know the rest of the lease, and
 * the address ends with it.
 */
function addressText(
  { address, is_here, held_seconds }: VirtualAddressDocument,
  { group, addresses: { monitor, local_monitor: localMonitor } }: Pick<GroupDetails, 'group' | 'addresses'>,
): string {
  if (!is_here && localMonitor === null) return `${address} is nowhere.`;
  const since = held_seconds === null ? '' : ` for ${ageText(held_seconds * 1000)}`;
  const place = is_here ? `has been on ${hostOf(monitor)}${since}` : `belongs on ${hostOf(localMonitor ?? '')}`;
  const { held_ms } = group.lease;
  const end = held_ms === null ? '' : ` If nobody renews the lease, it ends in ${secondsText(held_ms)}.`;
  return `${address} ${place}.${end}`;
}

function secondsText(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
