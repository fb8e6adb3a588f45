// The actions that the page offers for a group, each with its HTTP request and the equivalent `ts` command.

import type { GroupDocument } from '../../../api/group.js';

export interface Action {
  readonly title: string;
  /** A description, or the path from which to fetch a preview. */
  readonly effect: { readonly text: string } | { readonly path: string };
  /** The equivalent `ts` command. */
  readonly command: string;
  readonly method: 'PUT' | 'POST';
  readonly path: string;
  readonly body: object;
  /** The operator must enter a reason, which is added to the body. */
  readonly needsReason?: true;
}

/** There are none during a master change, or for a watched group. */
export function availableActions(group: GroupDocument): readonly Action[] {
  const { responder, phase, servers, state } = group;
  if (responder.leadership === 'watching' || phase !== 'stable') return [];
  const replicas = servers.filter(({ role }) => role === 'replica');
  // A switchover needs a running master.
  const ready = state === 'no-master' ? [] : replicas.filter(({ is_ok }) => is_ok);
  return [
    ...ready.map(({ server }) => switchOver(server, group)),
    ...(replicas.length === 0 ? [] : [failOver(group)]),
    isPaused(group) ? resume(group) : pause(group),
  ];
}

function switchOver(server: string, group: GroupDocument): Action {
  const order = [server, ...group.order.filter((other) => other !== server)];
  return {
    title: `Switch over to ${server}`,
    effect: { path: `${pathOf(group, 'preview')}?order=${order.join(',')}` },
    command: `ts switchover ${server} --group ${group.group}`,
    method: 'PUT',
    path: pathOf(group, 'order'),
    body: { order },
  };
}

function failOver(group: GroupDocument): Action {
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

function pause(group: GroupDocument): Action {
  return {
    title: 'Pause failover for 30 minutes',
    effect: {
      text: 'If the master fails during the pause, no replica is promoted and clients cannot write. Manual switchover and failover remain available. The pause expires automatically.',
    },
    command: `ts pause --for 30m --reason TEXT --group ${group.group}`,
    method: 'POST',
    path: pathOf(group, 'pause'),
    body: { for: '30m' },
    needsReason: true,
  };
}

function resume(group: GroupDocument): Action {
  return {
    title: 'Resume failover',
    effect: { text: 'If the master fails, a replica will be promoted automatically again.' },
    command: `ts resume --group ${group.group}`,
    method: 'POST',
    path: pathOf(group, 'resume'),
    body: {},
  };
}

function pathOf({ group }: GroupDocument, end: string): string {
  return `/api/v1/groups/${encodeURIComponent(group)}/${end}`;
}
