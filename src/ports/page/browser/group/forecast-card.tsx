import { useEffect, useState } from 'preact/hooks';
import type { WhyDocument } from '../../../../api/why.js';
import type { GroupDocument } from '../../../../api/group.js';
import { askMonitor } from '../pieces/ask-monitor.js';

/** What would follow if a host were lost now. The monitor is asked again when something has changed. */
export function ForecastCard({ group: { group, version, state } }: { group: GroupDocument }) {
  const [hosts, setHosts] = useState<WhyDocument['hosts']>([]);
  useEffect(() => {
    void askMonitor<WhyDocument>(`/api/v1/groups/${encodeURIComponent(group)}/why`).then((answer) =>
      setHosts(answer.isDone ? answer.document.hosts : []),
    );
  }, [group, version, state]);
  if (hosts.length === 0) return null;
  return (
    <section class="card">
      <h2>If a host is lost now</h2>
      <table>
        <tbody>
          {hosts.map(({ host, text }) => (
            <tr key={host}>
              <th scope="row">{host}</th>
              <td>{text}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
