import { useState } from 'preact/hooks';
import type { GroupOverview } from '../../../api/live.js';
import { LoginContext } from './acting/act-dialog.js';
import type { Login } from './acting/send-change.js';
import { ageText } from './pieces/age.js';
import type { News } from './feed.js';
import { GroupPage } from './group/group-page.js';
import { Overview } from './overview.js';
import { hostOf } from './pieces/host.js';

/** What the page shows. */
export interface AppProps {
  /** Null until the monitor has answered. */
  readonly news: News | null;
  /** The monitor does not answer any more. */
  readonly isOld: boolean;
  /** The group that is shown with all details; null for the overview. */
  readonly group: string | null;
}

/** The whole page. */
export function App({ news, isOld, group }: AppProps) {
  const login = useState<Login | null>(null);
  if (news === null) return <p>Asking the monitor …</p>;
  const { overviews, details, clockAheadMs, heardAtMs } = news;
  const overview = overviews.find((each) => each.group === group);
  return (
    <LoginContext.Provider value={login}>
      <header>
        <a href="#">{group === null || overviews.length === 1 ? 'Quorate' : '‹ All groups'}</a>
        <span class={`connection ${isOld ? 'bad' : 'good'}`} role="status">
          {isOld ? 'old' : 'live'} from {location.hostname}
        </span>
      </header>
      {isOld && <Silence ms={Date.now() - heardAtMs} overviews={overviews} />}
      <main class={isOld ? 'old' : ''}>
        {group === null && <Overview overviews={overviews} />}
        {group !== null && overview === undefined && <p>This monitor has no group “{group}”.</p>}
        {overview !== undefined && (
          <GroupPage overview={overview} details={details} nowUnixMs={Date.now() + clockAheadMs} />
        )}
      </main>
    </LoginContext.Provider>
  );
}

/** Any other monitor shows the same page, usually at the same port. */
function Silence({ ms, overviews }: { ms: number; overviews: readonly GroupOverview[] }) {
  const hosts = new Set(overviews.flatMap(({ monitors }) => monitors.map(({ monitor }) => hostOf(monitor))));
  const others = [...hosts].filter((host) => host !== location.hostname);
  return (
    <section class="card silence">
      <p>
        <b role="alert">{location.hostname} does not answer.</b> This is what it said {ageText(ms)} ago. The page asks
        again and again.
      </p>
      {others.length > 0 && (
        <p>
          Look at another monitor:{' '}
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
