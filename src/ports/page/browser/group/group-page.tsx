import type { GroupDetails, GroupOverview } from '../../../../api/live.js';
import { ChangeSteps } from './change-steps.js';
import { ForecastCard } from './forecast-card.js';
import { HistoryList } from './history-list.js';
import { LagChart } from './lag-chart.js';
import { LeaseCard } from './lease-card.js';
import { masterText } from '../pieces/master-text.js';
import { ReachTable } from './reach-table.js';
import { ServersCard } from './servers-card.js';
import { summaryOf } from '../pieces/summary.js';
import { Verdict } from '../pieces/verdict.js';

/** What is shown of a group. */
export interface GroupPageProps {
  readonly overview: GroupOverview;
  /** They arrive a moment after the overview. */
  readonly details: GroupDetails | null;
  readonly nowUnixMs: number;
}

/** Everything about one group. */
export function GroupPage({ overview, details, nowUnixMs }: GroupPageProps) {
  const { group, phase, notes } = overview;
  const { tone, text } = summaryOf(overview);
  return (
    <>
      <Verdict tone={tone} text={`${group}: ${text}`}>
        {masterText(overview, details?.history ?? [], nowUnixMs)}
      </Verdict>
      {notes.length > 0 && (
        <ul class="card notes">
          {notes.map((note) => (
            <li>{note.text}</li>
          ))}
        </ul>
      )}
      {details !== null && (
        <div class="columns">
          <div>
            <ServersCard group={details.group} />
            <ChangeSteps steps={details.change} isRunning={phase !== 'stable'} nowUnixMs={nowUnixMs} />
            <ReachTable group={details.group} />
          </div>
          <div>
            <LeaseCard {...details} />
            <ForecastCard group={details.group} />
            <LagChart lag={details.lag} master={details.group.master} />
            <HistoryList history={details.history} />
          </div>
        </div>
      )}
    </>
  );
}
