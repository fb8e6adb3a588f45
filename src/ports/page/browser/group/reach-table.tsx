import type { GroupDocument } from '../../../../api/group.js';
import { cutTexts, reachOf, type Reach, type Reachability } from './reach.js';

/** A larger group shows only the hosts that somebody does not reach. */
const MAX_HOSTS = 12;

const WORDS: Readonly<Record<Reachability, string>> = { itself: '', yes: 'yes', no: 'no', unknown: '?' };

/** Who reaches whom. A thick line shows where the network is cut. */
export function ReachTable({ group }: { group: GroupDocument }) {
  const reach = reachOf(group);
  const shown = reach.hosts.length <= MAX_HOSTS ? reach.hosts : reach.hosts.filter((host) => isTroubled(reach, host));
  const cut = reach.hosts[reach.cutAt];
  const cutClass = (host: string): string => (host === cut ? 'cut' : '');
  const texts = cutTexts(reach);
  return (
    <section class="card">
      <h2>Who reaches whom</h2>
      {texts.length === 0 && <p class="faint">Every host that answers reaches all others.</p>}
      {texts.map((text) => (
        <p>{text}</p>
      ))}
      {shown.length > 0 && (
        <div class="scroll">
          <table class="reach">
            <thead>
              <tr>
                <th>From / to</th>
                {shown.map((to) => (
                  <th scope="col" class={cutClass(to)}>
                    {to}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {shown.map((from) => (
                <tr class={cutClass(from)}>
                  <th scope="row">{from}</th>
                  {shown.map((to) => (
                    <td class={`${reach.sees(from, to)} ${cutClass(to)}`}>{WORDS[reach.sees(from, to)]}</td>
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

function isTroubled({ hosts, sees }: Reach, host: string): boolean {
  return hosts.some((other) => sees(host, other) === 'no' || sees(other, host) === 'no');
}
