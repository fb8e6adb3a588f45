// The table of a group's servers, with their roles and statuses.

import type { ServerDocument } from '../../../api/server.js';
import { severityOfServer } from '../../../api/severity.js';
import { Icon } from './banner.js';
import { sizeText } from '../../../platform/values/measure-text.js';
import { useHostNames } from './host-names.js';

/** With more servers than this, healthy replicas are collapsed. */
const MAX_ROWS = 12;

export function ServerTable({ servers }: { servers: readonly ServerDocument[] }) {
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

function Rows({ servers }: { servers: readonly ServerDocument[] }) {
  const nameOf = useHostNames();
  return (
    <table class="servers">
      <thead>
        <tr>
          <th>Server</th>
          <th>Role</th>
          <th>Status</th>
          <th class="number">Lag</th>
        </tr>
      </thead>
      <tbody>
        {servers.map((server) => (
          <tr key={server.server} class={server.role ?? ''}>
            <th scope="row">
              {nameOf(server.host) === server.host ? (
                server.server
              ) : (
                <>
                  {nameOf(server.host)}
                  <small>{server.server}</small>
                </>
              )}
            </th>
            <td>{server.role_label ?? server.role ?? '–'}</td>
            <td>
              <Icon severity={severityOfServer(server)} /> {server.status.text}
            </td>
            <td class="number">{server.lag_bytes === null ? '–' : sizeText(server.lag_bytes)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
