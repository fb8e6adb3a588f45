// The detail view of one group.

import { useState, useEffect } from 'preact/hooks';
import type { GroupDetails, GroupOverview } from '../../../api/live.js';
import type { GroupDocument } from '../../../api/group.js';
import type { WhyDocument } from '../../../api/why.js';
import { ChangeSteps, HistoryList } from './timeline.js';
import { LagChart } from './lag-chart.js';
import { LeaseCard } from './lease-card.js';
import { masterText, summaryOf } from './summary.js';
import { ConnectivityCard } from './connectivity-card.js';
import { Banner } from './banner.js';
import { ActionDialog } from './action-dialog.js';
import { availableActions, type Action } from './actions.js';
import { ServerTable } from './server-table.js';
import { fetchDocument } from './request.js';

interface GroupPageProps {
  readonly overview: GroupOverview;
  /** Null until they arrive, shortly after the overview. */
  readonly details: GroupDetails | null;
  readonly nowUnixMs: number;
}

export function GroupPage({ overview, details, nowUnixMs }: GroupPageProps) {
  const { group, phase, notes } = overview;
  const { severity, text } = summaryOf(overview);
  return (
    <>
      <Banner severity={severity} text={`${group}: ${text}`}>
        {masterText(overview, details?.history ?? [], nowUnixMs)}
      </Banner>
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
            <ConnectivityCard group={details.group} />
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

/** The servers, and the available actions. */
function ServersCard({ group }: { group: GroupDocument }) {
  const [chosen, choose] = useState<Action | null>(null);
  const actions = availableActions(group);
  return (
    <section class="card">
      <h2>Servers</h2>
      <ServerTable servers={group.servers} />
      {actions.length > 0 && (
        <details class="actions">
          <summary>Switch over, fail over or pause</summary>
          {actions.map((action) => (
            <button key={action.title} onClick={() => choose(action)}>
              {action.title}
            </button>
          ))}
        </details>
      )}
      {chosen !== null && <ActionDialog action={chosen} onClose={() => choose(null)} />}
    </section>
  );
}

/** Predicts the effect of each host's failure. Refetched whenever the group's version or state changes. */
function ForecastCard({ group: { group, version, state } }: { group: GroupDocument }) {
  const [hosts, setHosts] = useState<WhyDocument['hosts']>([]);
  useEffect(() => {
    void fetchDocument<WhyDocument>(`/api/v1/groups/${encodeURIComponent(group)}/why`).then((outcome) =>
      setHosts(outcome.isDone ? outcome.document.hosts : []),
    );
  }, [group, version, state]);
  if (hosts.length === 0) return null;
  return (
    <section class="card">
      <h2>If a host fails now</h2>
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
