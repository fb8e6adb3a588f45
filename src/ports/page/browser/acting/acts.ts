import type { GroupDocument } from '../../../../api/group.js';

/** Something that an operator can do to a group. */
export interface Act {
  readonly title: string;
  /** What it will do, or the path at which the monitor says it. */
  readonly effect: { readonly text: string } | { readonly path: string };
  /** The same in a terminal. */
  readonly command: string;
  readonly method: 'PUT' | 'POST';
  readonly path: string;
  readonly body: object;
  /** The operator must give a reason, which goes into the body. */
  readonly needsReason?: true;
}

/** Everything that is possible now. Nothing is while the master changes, and where others lead the group. Pure. */
export function possibleActs(group: GroupDocument): readonly Act[] {
  const { asked, phase, servers, state } = group;
  if (asked.leadership === 'watching' || phase !== 'stable') return [];
  const replicas = servers.filter(({ role }) => role === 'replica');
  // If the master is lost, only a failover is possible.
  const ready = state === 'no-master' ? [] : replicas.filter(({ is_ok }) => is_ok);
  return [
    ...ready.map(({ server }) => moveTo(server, group)),
    ...(replicas.length === 0 ? [] : [failOver(group)]),
    isPaused(group) ? resume(group) : pause(group),
  ];
}

function moveTo(server: string, group: GroupDocument): Act {
  const order = [server, ...group.order.filter((other) => other !== server)];
  return {
    title: `Make ${server} the master`,
    effect: { path: `${pathOf(group, 'preview')}?order=${order.join(',')}` },
    command: `ts switchover ${server} --group ${group.group}`,
    method: 'PUT',
    path: pathOf(group, 'order'),
    body: { order },
  };
}

function failOver(group: GroupDocument): Act {
  return {
    title: 'Fail over to the best replica',
    effect: { path: pathOf(group, 'preview') },
    command: `ts failover --group ${group.group}`,
    method: 'POST',
    path: pathOf(group, 'failover'),
    body: {},
  };
}

function isPaused({ notes }: GroupDocument): boolean {
  return notes.some(({ kind }) => kind === 'paused');
}

function pause(group: GroupDocument): Act {
  return {
    title: 'Pause failovers for 30 minutes',
    effect: {
      text: 'If the master is lost in this time, no replica takes its place, and clients cannot write. You can still move the master by hand. The pause ends by itself.',
    },
    command: `ts pause --for 30m --reason TEXT --group ${group.group}`,
    method: 'POST',
    path: pathOf(group, 'pause'),
    body: { for: '30m' },
    needsReason: true,
  };
}

function resume(group: GroupDocument): Act {
  return {
    title: 'End the pause',
    effect: { text: 'If the master is lost, a replica takes its place automatically again.' },
    command: `ts resume --group ${group.group}`,
    method: 'POST',
    path: pathOf(group, 'resume'),
    body: {},
  };
}

function pathOf({ group }: GroupDocument, end: string): string {
  return `/api/v1/groups/${encodeURIComponent(group)}/${end}`;
}
