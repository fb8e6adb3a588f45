import type { MonitorSnapshot } from '../../../../sentinel/index.js';
import { wireAddress } from './wire-address.js';
import type { RunIdOf } from './event-payload.js';
import { wholeMs, type Field, type GroupView } from './instance-view.js';

/** SENTINEL SENTINELS: another monitor of a group. */
export function peerFields(group: GroupView, peer: MonitorSnapshot, runIdOf: RunIdOf): readonly Field[] {
  const { host, port } = wireAddress(peer.monitor);
  const runId = runIdOf(peer.monitor);
  const age = wholeMs(peer.heardAgoMs ?? group.upMs);
  return [
    ['name', runId ?? peer.monitor],
    ['ip', host],
    ['port', port],
    ['runid', runId ?? ''],
    ['flags', peer.isLive ? 'sentinel' : 's_down,sentinel,disconnected'],
    ['link-pending-commands', '0'],
    ['link-refcount', '1'],
    ['last-ping-sent', peer.isLive ? '0' : age],
    ['last-ok-ping-reply', age],
    ['last-ping-reply', age],
    ...downFields(group, peer),
    ['down-after-milliseconds', String(group.settings.downAfterMs)],
    ['last-hello-message', age],
    ['voted-leader', votedLeader(peer, runIdOf)],
    ['voted-leader-epoch', String(peer.promised ?? 0)],
  ];
}

/** The down time begins when the silence has lasted for `downAfterMs`. */
function downFields({ settings, upMs }: GroupView, peer: MonitorSnapshot): readonly Field[] {
  if (peer.isLive) return [];
  return [['s-down-time', wholeMs((peer.heardAgoMs ?? upMs) - settings.downAfterMs)]];
}

function votedLeader(peer: MonitorSnapshot, runIdOf: RunIdOf): string {
  return peer.votedFor === null ? '?' : (runIdOf(peer.votedFor) ?? '?');
}
