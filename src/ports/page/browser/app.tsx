// The root component: the header, the connection status, and either the overview or one group.

import type { StatusDocument } from '../../../api/status.js';
import { countText } from '../../../platform/values/measure-text.js';
import { ageText, hostOf } from './format.js';
import type { LiveState } from './feed.js';
import { GroupCards, GroupPage } from './group-page.js';
import { HostsContext, useHostNames } from './host-names.js';
import { HostGrid, Overview } from './overview.js';
import { masterText } from './summary.js';

interface AppProps {
  /** Null until the first message. */
  readonly live: LiveState | null;
  /** The monitor has stopped responding. */
  readonly isStale: boolean;
  /** The group to show in detail; null for the overview. */
  readonly group: string | null;
}

export function App({ live, isStale, group }: AppProps) {
  if (live === null) return <p>Connecting to the monitor…</p>;
  const { status, receivedAtMs } = live;
  const own = status.hosts.find(({ host, name }) => host === hostOf(status.monitor) && name !== host);
  return (
    <HostsContext.Provider value={status.hosts}>
      <header>
        <a href="#">{group === null ? 'Quorate' : '‹ All groups'}</a>
        <span class={`connection ${isStale ? 'critical' : 'ok'}`} role="status">
          {isStale ? 'disconnected' : 'live'} from {own?.name ?? location.hostname}
        </span>
      </header>
      {isStale && <Disconnected ms={Date.now() - receivedAtMs} status={status} />}
      <main class={isStale ? 'stale' : ''}>
        <Content live={live} group={group} />
      </main>
    </HostsContext.Provider>
  );
}

function Content({ live: { status, details, clockAheadMs }, group }: { live: LiveState; group: string | null }) {
  const nameOf = useHostNames();
  const nowUnixMs = Date.now() + clockAheadMs;
  const { groups, hosts } = status;
  if (group !== null) {
    const overview = groups.find((each) => each.group === group);
    if (overview === undefined) return <p>This monitor has no group “{group}”.</p>;
    return <GroupPage overview={overview} details={details} nowUnixMs={nowUnixMs} />;
  }
  const only = groups.length === 1 ? groups[0] : undefined;
  const grid = groups.length > 0 && <HostGrid status={status} />;
  const detail =
    only === undefined
      ? `${countText(groups.length, 'group')} on ${countText(hosts.length, 'host')}.`
      : masterText(only, details?.history ?? [], nowUnixMs, nameOf);
  return (
    <>
      <Overview status={status} nowUnixMs={nowUnixMs} detail={detail} />
      {only === undefined || details === null ? (
        grid
      ) : (
        <GroupCards details={details} nowUnixMs={nowUnixMs}>
          {grid}
        </GroupCards>
      )}
    </>
  );
}

/** Links to the other monitors, which serve the same page and usually on the same port. */
function Disconnected({ ms, status }: { ms: number; status: StatusDocument }) {
  const nameOf = useHostNames();
  const hosts = new Set(status.groups.flatMap(({ monitor_hosts }) => monitor_hosts));
  const others = [...hosts].filter((host) => host !== location.hostname);
  return (
    <section class="card disconnected">
      <p>
        <b role="alert">{location.hostname} is not responding.</b> Last updated {ageText(ms)} ago. Reconnecting…
      </p>
      {others.length > 0 && (
        <p>
          Try another monitor:{' '}
          {others.map((host) => (
            <a key={host} href={urlOf(host)}>
              {nameOf(host)}
            </a>
          ))}
        </p>
      )}
    </section>
  );
}

function urlOf(host: string): string {
  const url = new URL(location.href);
  url.hostname = host.includes(':') ? `[${host}]` : host;
  return url.href;
}
