// The table of a group's servers, with their roles and statuses.

import type { GroupOverview } from '../../../api/live.js';
import type { ServerDocument } from '../../../api/server.js';
import { Icon } from './banner.js';
import { sizeText } from '../../../platform/values/measure-text.js';
import { severityOfServer } from './summary.js';

/** The overview does not include the lag. */
type Row = GroupOverview['servers'][number] & Partial<Pick<ServerDocument, 'lag_bytes'>>;

/** With more servers than this, healthy replicas are collapsed. */
const MAX_ROWS = 12;

export function ServerTable({ servers }: { servers: readonly Row[] }) {
  if (servers.length <= MAX_ROWS) return <Rows servers={servers} />;
  const first = servers.filter(({ role, is_ok }) => role === 'master' || !is_ok);
  const others = servers.filter((server) => !first.includes(server));
  return (
    <>
      <Rows servers={first} />
      <details>
        <summary>{others.length} healthy replicas</summary>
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
              <Icon severity={severityOfServer(server)} /> {server.status.text}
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
