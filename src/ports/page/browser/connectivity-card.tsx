// The connectivity matrix of a group. A thick line marks a network partition.

import type { GroupDocument } from '../../../api/group.js';
import { partitionTexts, connectivityOf, type Connectivity, type Reachability } from './connectivity.js';
import { useHostNames } from './host-names.js';

/** A larger group shows only the hosts that have a connectivity problem. */
const MAX_HOSTS = 12;

const LABELS: Readonly<Record<Reachability, string>> = { itself: '', yes: 'yes', no: 'no', unknown: '?' };

export function ConnectivityCard({ group }: { group: GroupDocument }) {
  const nameOf = useHostNames();
  const connectivity = connectivityOf(group);
  const shown =
    connectivity.hosts.length <= MAX_HOSTS
      ? connectivity.hosts
      : connectivity.hosts.filter((host) => hasProblem(connectivity, host));
  const firstUnreachable = connectivity.hosts[connectivity.partitionAt];
  const partitionClass = (host: string): string => (host === firstUnreachable ? 'partition' : '');
  const texts = partitionTexts(connectivity, nameOf);
  return (
    <section class="card">
      <h2>Connectivity</h2>
      {texts.length === 0 && <p class="muted">All responding hosts can reach each other.</p>}
      {texts.map((text) => (
        <p>{text}</p>
      ))}
      {shown.length > 0 && (
        <div class="scroll">
          <table class="connectivity">
            <thead>
              <tr>
                <th>From / to</th>
                {shown.map((to) => (
                  <th scope="col" class={partitionClass(to)}>
                    {nameOf(to)}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {shown.map((from) => (
                <tr class={partitionClass(from)}>
                  <th scope="row">{nameOf(from)}</th>
                  {shown.map((to) => (
                    <td class={`${connectivity.reaches(from, to)} ${partitionClass(to)}`}>
                      {LABELS[connectivity.reaches(from, to)]}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}

function hasProblem({ hosts, reaches }: Connectivity, host: string): boolean {
  return hosts.some((other) => reaches(host, other) === 'no' || reaches(other, host) === 'no');
}
