// Checks `persist-before-send`: every promise is on its sender's disk before it is sent.

import type { DurableRecord, Message, MonitorId, GroupState } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer } from '../model/cluster.js';
import { Violation } from '../model/violation.js';

export function watchDurability(): Observer {
  const requestedMs = new Map<string, number>();
  return {
    onDelivered: (to, from, message) => {
      if (message.kind === 'heartbeat' && message.lease !== null)
        requestedMs.set(`${to.monitor} ${from} ${message.seq}`, message.lease.lengthMs);
    },
    onEffect: (host, effect) => {
      if (effect.kind !== 'send') return;
      const { disk } = host;
      const { message } = effect;
      const lengthMs =
        message.kind === 'leased' ? (requestedMs.get(`${host.monitor} ${effect.to} ${message.seq}`) ?? 0) : 0;
      const promise = unpersistedPromise(message, { to: effect.to, disk, lengthMs });
      if (promise !== null) throw violationOf(host, `${message.kind} ${promise}`);
    },
  };
}

interface SenderDisk {
  readonly to: MonitorId;
  readonly disk: DurableRecord | null;
  readonly lengthMs: number;
}

function violationOf({ monitor, disk }: Host, text: string): Violation {
  const { groupState = null, promised = 0, votedFor = null } = disk ?? {};
  const stored = `epoch ${promised}, vote ${votedFor ?? '-'}, group state ${groupState === null ? '-' : versionText(groupState)}`;
  return new Violation('persist-before-send', `${monitor}: ${text}, but its disk has ${stored}`);
}

/** Describes the promise in `message` that is not on the sender's disk; null if there is none. */
export function unpersistedPromise(message: Message, { to, disk, lengthMs }: SenderDisk): string | null {
  const promised = disk?.promised ?? 0;
  const groupState = disk?.groupState ?? null;
  switch (message.kind) {
    case 'vote': {
      const isPersisted = promised > message.epoch || (promised === message.epoch && disk?.votedFor === to);
      return message.isGranted && !isPersisted ? `is granted in epoch ${message.epoch}` : null;
    }
    case 'written':
      return message.isStored && isBehind(groupState, message) ? `confirms group state ${versionText(message)}` : null;
    case 'leased':
      return (disk?.longestLeaseMs ?? 0) < lengthMs ? `promises ${lengthMs} ms` : null;
    case 'linkHeartbeat':
    case 'linkAck':
    case 'withdrawal':
    case 'heartbeat':
    case 'voteRequest':
    case 'write':
    case 'groupState':
    case 'invite':
    case 'release':
    case 'actionRequest':
    case 'actionResult':
    case 'actionRefused':
    case 'request':
    case 'response':
    case 'observation':
      return null;
  }
}

type Version = Pick<GroupState, 'version'> & { readonly epoch: number };

function isBehind(groupState: GroupState | null, claimed: Version | null): boolean {
  if (claimed === null) return false;
  return (
    groupState === null ||
    groupState.epoch < claimed.epoch ||
    (groupState.epoch === claimed.epoch && groupState.version < claimed.version)
  );
}

function versionText(version: Version | null): string {
  return version === null ? '-' : `${version.epoch}/${version.version}`;
}
