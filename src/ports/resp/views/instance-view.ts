import type { GroupSnapshot, ServerSnapshot, View } from '../../../../sentinel/index.js';
import type { GroupSettings } from '../../../api/supervisor.js';

/** A field of an instance in the Sentinel protocol. Clients and tests read some fields by their position. */
export type Field = readonly [name: string, value: string];

/** Everything that is needed to describe the servers of one group. */
export interface GroupView {
  readonly snapshot: GroupSnapshot;
  readonly settings: GroupSettings;
  readonly unixNowMs: number;
  /** How long this monitor has run: used as the age of an answer that never came. */
  readonly upMs: number;
}

/** A group that has a master. */
export interface SettledView extends GroupView {
  readonly master: ServerSnapshot;
}

/** The latest view that this monitor itself has of a server. */
export function ownView({ snapshot }: GroupView, server: ServerSnapshot): View | null {
  return server.views.find(({ monitor }) => monitor === snapshot.self)?.view ?? null;
}

/** Flags that masters and replicas share, in Sentinel's order. */
export function serverFlags(group: GroupView, server: ServerSnapshot, role: 'master' | 'slave'): string[] {
  const isGone = server.answeredAgoMs === null || ownView(group, server)?.evidence === 'refused';
  return [
    ...(server.isSdown ? ['s_down'] : []),
    ...(server.isOdown ? ['o_down'] : []),
    role,
    ...(isGone ? ['disconnected'] : []),
  ];
}

/**
 * The fields about contact. A monitor sends one probe at a time and no separate pings. The ping fields show the age of
 * the last answer; a ping counts as unanswered while there is evidence against the server.
 */
export function contactFields(group: GroupView, server: ServerSnapshot): ContactFields {
  const evidence = ownView(group, server)?.evidence ?? null;
  const isWaiting = evidence === 'silent' || (evidence === null && server.isSdown);
  const age = server.answeredAgoMs ?? group.upMs;
  return {
    pending: [
      ['link-pending-commands', isWaiting ? '1' : '0'],
      ['link-refcount', '1'],
    ],
    pings: [
      ['last-ping-sent', wholeMs(evidence === null ? 0 : age)],
      ['last-ok-ping-reply', wholeMs(age)],
      ['last-ping-reply', wholeMs(age)],
    ],
  };
}

/** When a server was last heard, in the fields that Sentinel's clients read. */
export interface ContactFields {
  readonly pending: readonly Field[];
  readonly pings: readonly Field[];
}

/** The role that the server reports, and since when. The best known time is that of the table's last change. */
export function reportFields(group: GroupView, server: ServerSnapshot, expected: 'master' | 'slave'): readonly Field[] {
  const reported = ownView(group, server)?.role ?? null;
  const sinceMs = group.snapshot.sinceUnixMs;
  return [
    ['info-refresh', wholeMs(server.answeredAgoMs ?? 0)],
    ['role-reported', reported === null ? expected : reported === 'master' ? 'master' : 'slave'],
    ['role-reported-time', wholeMs(sinceMs === null ? group.upMs : group.unixNowMs - sinceMs)],
  ];
}

/** As Sentinel prints times: whole and never negative. */
export function wholeMs(ms: number): string {
  return String(Math.max(0, Math.floor(ms)));
}
