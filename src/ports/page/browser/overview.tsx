import type { GroupOverview } from '../../../api/live.js';
import { Mark } from './pieces/mark.js';
import { ServerTable } from './pieces/server-table.js';
import { bySeriousness, summaryOf, summaryOfAll } from './pieces/summary.js';
import { Verdict } from './pieces/verdict.js';

/** With more groups than this, those that are well show no tables. */
const MAX_TABLES = 12;

/** All groups, those with a problem first. */
export function Overview({ overviews }: { overviews: readonly GroupOverview[] }) {
  const isShort = ({ state }: GroupOverview): boolean => state === 'ok' && overviews.length > MAX_TABLES;
  const sorted = overviews.toSorted(bySeriousness);
  return (
    <>
      <Verdict {...summaryOfAll(overviews)}>{countText(overviews)}</Verdict>
      <div class="groups">
        {sorted
          .filter((each) => !isShort(each))
          .map((overview) => (
            <GroupCard key={overview.group} overview={overview} />
          ))}
      </div>
      <ul class="well">
        {sorted.filter(isShort).map(({ group, master }) => (
          <li key={group}>
            <Mark tone="good" /> <GroupLink group={group} /> <span class="faint">{master}</span>
          </li>
        ))}
      </ul>
    </>
  );
}

function GroupCard({ overview }: { overview: GroupOverview }) {
  const { tone, text } = summaryOf(overview);
  return (
    <section class="card">
      <h2>
        <GroupLink group={overview.group} />
      </h2>
      <p>
        <Mark tone={tone} /> {text}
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
  return `${healthy} of ${servers.length} servers are ok, ${live} of ${monitors.size} monitors answer.`;
}
