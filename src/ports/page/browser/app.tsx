// The root component: the header, the connection status, and either the overview or one group.

import { useState } from 'preact/hooks';
import type { GroupOverview } from '../../../api/live.js';
import { LoginContext } from './action-dialog.js';
import type { Login } from './request.js';
import { ageText, hostOf } from './format.js';
import type { LiveState } from './feed.js';
import { GroupPage } from './group-page.js';
import { Overview } from './overview.js';

interface AppProps {
  /** Null until the first message. */
  readonly live: LiveState | null;
  /** The monitor has stopped responding. */
  readonly isStale: boolean;
  /** The group to show in detail; null for the overview. */
  readonly group: string | null;
}

export function App({ live, isStale, group }: AppProps) {
  const login = useState<Login | null>(null);
  if (live === null) return <p>Connecting to the monitor…</p>;
  const { overviews, details, clockAheadMs, receivedAtMs } = live;
  const overview = overviews.find((each) => each.group === group);
  return (
    <LoginContext.Provider value={login}>
      <header>
        <a href="#">{group === null || overviews.length === 1 ? 'Quorate' : '‹ All groups'}</a>
        <span class={`connection ${isStale ? 'critical' : 'ok'}`} role="status">
          {isStale ? 'disconnected' : 'live'} from {location.hostname}
        </span>
      </header>
      {isStale && <Disconnected ms={Date.now() - receivedAtMs} overviews={overviews} />}
      <main class={isStale ? 'stale' : ''}>
        {group === null && <Overview overviews={overviews} />}
        {group !== null && overview === undefined && <p>This monitor has no group “{group}”.</p>}
        {overview !== undefined && (
          <GroupPage overview={overview} details={details} nowUnixMs={Date.now() + clockAheadMs} />
        )}
      </main>
    </LoginContext.Provider>
  );
}

/** Links to the other monitors, which serve the same page and usually on the same port. */
function Disconnected({ ms, overviews }: { ms: number; overviews: readonly GroupOverview[] }) {
  const hosts = new Set(overviews.flatMap(({ monitors }) => monitors.map(({ monitor }) => hostOf(monitor))));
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
              {host}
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
