// The overview of all groups, unhealthy ones first.

import type { GroupOverview } from '../../../api/live.js';
import { Icon, Banner } from './banner.js';
import { ServerTable } from './server-table.js';
import { bySeverity, summaryOf, summaryOfAll } from './summary.js';

/** With more groups than this, healthy ones are listed without their servers. */
const MAX_TABLES = 12;

export function Overview({ overviews }: { overviews: readonly GroupOverview[] }) {
  const isCollapsed = ({ state }: GroupOverview): boolean => state === 'ok' && overviews.length > MAX_TABLES;
  const sorted = overviews.toSorted(bySeverity);
  return (
    <>
      <Banner {...summaryOfAll(overviews)}>{countText(overviews)}</Banner>
      <div class="groups">
        {sorted
          .filter((each) => !isCollapsed(each))
          .map((overview) => (
            <GroupCard key={overview.group} overview={overview} />
          ))}
      </div>
      <ul class="healthy">
        {sorted.filter(isCollapsed).map(({ group, master }) => (
          <li key={group}>
            <Icon severity="ok" /> <GroupLink group={group} /> <span class="muted">{master}</span>
          </li>
        ))}
      </ul>
    </>
  );
}

function GroupCard({ overview }: { overview: GroupOverview }) {
  const { severity, text } = summaryOf(overview);
  return (
    <section class="card">
      <h2>
        <GroupLink group={overview.group} />
      </h2>
      <p>
        <Icon severity={severity} /> {text}
      </p>
      {overview.notes.slice(0, 1).map((note) => (
        <p>{note.text}</p>
      ))}
      <ServerTable servers={overview.servers} />
    </section>
  );
}

function GroupLink({ group }: { group: string }) {
  return <a href={`#group=${encodeURIComponent(group)}`}>{group}</a>;
}

function countText(overviews: readonly GroupOverview[]): string {
  const servers = overviews.flatMap((overview) => overview.servers);
  const monitors = new Map(overviews.flatMap((each) => each.monitors).map((each) => [each.monitor, each.is_live]));
  const live = [...monitors.values()].filter((isLive) => isLive).length;
  const healthy = servers.filter(({ is_ok }) => is_ok).length;
  return `${healthy} of ${servers.length} servers are healthy, and ${live} of ${monitors.size} monitors are reachable.`;
}
