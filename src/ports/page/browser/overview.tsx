// The first page: what needs attention, and a grid with the hosts down the side and the groups across.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Finding } from '../../../api/findings.js';
import type { GroupOverview } from '../../../api/overview.js';
import type { Severity } from '../../../api/severity.js';
import type { StatusDocument, StatusHost } from '../../../api/status.js';
import { withLocalTimes } from '../../../platform/values/times.js';
import { Icon, Banner } from './banner.js';
import { bandsOf, columnsFor } from './bands.js';
import { ageText } from './format.js';
import { searchGroups } from './search.js';

interface OverviewProps {
  readonly status: StatusDocument;
  readonly nowUnixMs: number;
  /** Shown below the headline if there is no advice. */
  readonly detail: string;
}

/** The headline, and the other findings. */
export function Overview({ status, nowUnixMs, detail }: OverviewProps) {
  const { severity, summary, findings } = status;
  const headline = severity === 'ok' ? undefined : findings[0];
  const others = findings.filter((finding) => finding !== headline);
  return (
    <>
      <Banner severity={severity} text={withLocalTimes(summary, nowUnixMs)}>
        {headline?.advice ?? detail}
      </Banner>
      {others.length > 0 && <Findings findings={others} nowUnixMs={nowUnixMs} />}
    </>
  );
}

/** Further findings are collapsed, so that the grid stays in sight. */
const FIRST_FINDINGS = 4;

function Findings({ findings, nowUnixMs }: { findings: readonly Finding[]; nowUnixMs: number }) {
  const items = findings.map(({ severity, text, advice }) => (
    <li class="finding">
      <Icon severity={severity} />
      <div>
        {withLocalTimes(text, nowUnixMs)}
        {advice !== null && <p class="muted">{advice}</p>}
      </div>
    </li>
  ));
  return (
    <section class="card findings">
      <ul>{items.slice(0, FIRST_FINDINGS)}</ul>
      {items.length > FIRST_FINDINGS && (
        <details>
          <summary>{items.length - FIRST_FINDINGS} more</summary>
          <ul>{items.slice(FIRST_FINDINGS)}</ul>
        </details>
      )}
    </section>
  );
}

/** Above this number there is a search field. */
const FEW_GROUPS = 20;
const MAX_SHOWN = 60;

/** Unhealthy groups come first. Groups that do not fit across continue in another table below. */
export function HostGrid({ status: { hosts, groups } }: { status: StatusDocument }) {
  const [query, setQuery] = useState('');
  const hasSearch = groups.length > FEW_GROUPS;
  const found = searchGroups(groups, hasSearch ? query : '');
  const bands = bandsOf(found.slice(0, MAX_SHOWN), columnsFor(document.body.clientWidth));
  const columns = bands[0]?.length ?? 0;
  return (
    <section class="card hosts">
      {hasSearch && (
        <div class="search">
          <input
            type="search"
            aria-label="Search groups"
            placeholder="Search by name, state, master or virtual address"
            value={query}
            onInput={(event) => setQuery(event.currentTarget.value)}
          />
          <p class="muted">
            Showing {Math.min(found.length, MAX_SHOWN)} of {found.length} {query.trim() === '' ? 'groups' : 'matches'},
            unhealthy ones first.
          </p>
        </div>
      )}
      {bands.map((band) => {
        const filler = band.length < columns && <td colSpan={columns - band.length} />;
        return (
          <table class="grid">
            <thead>
              <tr>
                <th class="muted">Host</th>
                {band.map((group) => (
                  <GroupHeader key={group.group} group={group} />
                ))}
                {filler}
              </tr>
            </thead>
            <tbody>
              {hosts.map((host) => (
                <HostRow key={host.host} host={host} groups={band}>
                  {filler}
                </HostRow>
              ))}
            </tbody>
          </table>
        );
      })}
    </section>
  );
}

function GroupHeader({ group: overview }: { group: GroupOverview }) {
  const { group, engine, state, severity, virtual_addresses, virtual_address_host, backup } = overview;
  return (
    <th scope="col" class={severity}>
      <a href={`#group=${encodeURIComponent(group)}`}>{group}</a>
      <small>{engine}</small>
      {state !== 'ok' && <small class="state">{state.replace('-', ' ')}</small>}
      {virtual_addresses.length > 0 && virtual_address_host === null && <small class="state">no address</small>}
      {backup && (
        <small class={backup.problem === null ? '' : 'state'}>
          {backup.last_good_at === null
            ? 'no backup'
            : `backup ${ageText(Date.now() - Date.parse(backup.last_good_at))} old`}
        </small>
      )}
    </th>
  );
}

const HOST_SEVERITIES: Readonly<Record<StatusHost['state'], Severity>> = {
  ok: 'ok',
  drained: 'warning',
  'monitor-down': 'warning',
  unreachable: 'critical',
};

interface HostRowProps {
  readonly host: StatusHost;
  readonly groups: readonly GroupOverview[];
  readonly children: ComponentChildren;
}

function HostRow({ host: { host, name, state }, groups, children }: HostRowProps) {
  return (
    <tr class={state === 'unreachable' ? 'lost' : ''}>
      <th scope="row" class={HOST_SEVERITIES[state]}>
        <b>{name}</b>
        {name !== host && <small>{host}</small>}
        {state !== 'ok' && <small class="state">{state.replace('-', ' ')}</small>}
      </th>
      {groups.map((group) => (
        <Cell key={group.group} group={group} host={host} />
      ))}
      {children}
    </tr>
  );
}

function Cell({ group, host }: { group: GroupOverview; host: string }) {
  const servers = group.servers.filter((server) => server.host === host);
  return (
    <td>
      {servers.length === 0 && group.monitor_hosts.includes(host) && <small>monitor</small>}
      {servers.map(({ server, role, status, label, severity }) => (
        <div key={server} class={`server ${severity} ${role ?? ''}`} title={`${server}: ${status.text}`}>
          {label}
        </div>
      ))}
      {group.reader_address_host === host && <small class="address">reader address</small>}
      {group.virtual_address_host === host &&
        group.virtual_addresses.map((address) => (
          <small key={address} class="address" title="Virtual address">
            {address}
          </small>
        ))}
    </td>
  );
}
