import type { GroupOverview } from '../../../../api/live.js';
import type { ServerDocument } from '../../../../api/server.js';
import { Mark } from './mark.js';
import { sizeText } from '../../../../platform/values/measure-text.js';
import { toneOfServer } from './tone.js';

/** The lag is known only where all about the group is known. */
type Row = GroupOverview['servers'][number] & Partial<Pick<ServerDocument, 'lag_bytes'>>;

/** With more servers than this, those that are ok are behind a click. */
const MAX_ROWS = 12;

/** The servers of a group: who is master, and how each one is. */
export function ServerTable({ servers }: { servers: readonly Row[] }) {
  if (servers.length <= MAX_ROWS) return <Rows servers={servers} />;
  const first = servers.filter(({ role, is_ok }) => role === 'master' || !is_ok);
  const others = servers.filter((server) => !first.includes(server));
  return (
    <>
      <Rows servers={first} />
      <details>
        <summary>{others.length} replicas are ok</summary>
        <Rows servers={others} />
      </details>
    </>
  );
}

function Rows({ servers }: { servers: readonly Row[] }) {
  const hasLag = servers.some(({ lag_bytes }) => lag_bytes !== undefined);
  return (
    <table class="servers">
      <thead>
        <tr>
          <th>Server</th>
          <th>Role</th>
          <th>Status</th>
          {hasLag && <th class="number">Lag</th>}
        </tr>
      </thead>
      <tbody>
        {servers.map((server) => (
          <tr key={server.server} class={server.role ?? ''}>
            <th scope="row">{server.server}</th>
            <td>{server.role_label ?? server.role ?? '–'}</td>
            <td>
              <Mark tone={toneOfServer(server)} /> {server.status.text}
            </td>
            {hasLag && <td class="number">{lagText(server.lag_bytes)}</td>}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function lagText(bytes: number | null | undefined): string {
  return bytes === null || bytes === undefined ? '–' : sizeText(bytes);
}
