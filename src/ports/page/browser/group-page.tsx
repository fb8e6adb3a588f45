// The detail view of one group.

import type { ComponentChildren } from 'preact';
import { useContext, useState, useEffect } from 'preact/hooks';
import type { GroupDetails } from '../../../api/live.js';
import type { GroupOverview } from '../../../api/overview.js';
import type { GroupDocument } from '../../../api/group.js';
import type { WhyDocument } from '../../../api/why.js';
import { ChangeSteps, HistoryList } from './timeline.js';
import { useHostNames } from './host-names.js';
import { LagChart } from './lag-chart.js';
import { LeaseCard } from './lease-card.js';
import { masterText, summaryOf } from './summary.js';
import { ConnectivityCard } from './connectivity-card.js';
import { Banner } from './banner.js';
import { ActionDialog } from './action-dialog.js';
import { availableActions, type Action } from './actions.js';
import { ServerTable } from './server-table.js';
import { LoginContext } from './login.js';
import { readDocument } from './request.js';

interface GroupPageProps {
  readonly overview: GroupOverview;
  /** Null until they arrive, shortly after the overview. */
  readonly details: GroupDetails | null;
  readonly nowUnixMs: number;
}

export function GroupPage({ overview, details, nowUnixMs }: GroupPageProps) {
  const { group, notes } = overview;
  const nameOf = useHostNames();
  const { severity, text } = summaryOf(overview);
  return (
    <>
      <Banner severity={severity} text={`${group}: ${text}`}>
        {masterText(overview, details?.history ?? [], nowUnixMs, nameOf)}
      </Banner>
      {notes.length > 0 && (
        <ul class="card notes">
          {notes.map((note) => (
            <li>{note.text}</li>
          ))}
        </ul>
      )}
      {details !== null && <GroupCards details={details} nowUnixMs={nowUnixMs} />}
    </>
  );
}

interface GroupCardsProps {
  readonly details: GroupDetails;
  readonly nowUnixMs: number;
  /** An additional first card. */
  readonly children?: ComponentChildren;
}

export function GroupCards({ details, nowUnixMs, children }: GroupCardsProps) {
  const { group } = details;
  return (
    <div class="columns">
      <div>
        {children}
        <ServersCard group={group} />
        <ChangeSteps steps={details.change} isRunning={group.phase !== 'stable'} nowUnixMs={nowUnixMs} />
        <ConnectivityCard group={group} />
      </div>
      <div>
        <LeaseCard {...details} />
        <ForecastCard group={group} />
        <LagChart lag={details.lag} master={group.master} nowUnixMs={nowUnixMs} />
        <HistoryList history={details.history} />
      </div>
    </div>
  );
}

/** The servers, and the available actions. */
function ServersCard({ group }: { group: GroupDocument }) {
  const [chosen, choose] = useState<Action | null>(null);
  const actions = availableActions(group);
  return (
    <section class="card">
      <h2>
        Servers <span class="muted">{group.engine}</span>
      </h2>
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
  const [login] = useContext(LoginContext);
  const nameOf = useHostNames();
  useEffect(() => {
    void readDocument<WhyDocument>(`/api/v1/groups/${encodeURIComponent(group)}/why`, login).then((outcome) =>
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
              <th scope="row">{nameOf(host)}</th>
              <td>{text}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
