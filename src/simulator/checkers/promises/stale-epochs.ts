import type { Message, MonitorId } from '../../../../sentinel/index.js';
import type { Observer } from '../../model/site.js';
import { Violation } from '../../model/violation.js';

/**
 * A voter grants no vote, confirms no group state and promises no lease in an epoch below its promised one. A response
 * may wait for the disk, so what counts is the promised epoch when the request arrived.
 */
export function watchStaleEpochs(): Observer {
  const timely = new Set<string>();
  /** The epoch of the latest lease request to each voter. Voters answer these immediately or not at all. */
  const leaseEpochs = new Map<MonitorId, number>();
  return {
    onDelivered: ({ monitor, disk }, _from, message) => {
      if (message.kind === 'heartbeat') leaseEpochs.set(monitor, message.version?.epoch ?? 0);
      const isRequest = message.kind === 'voteRequest' || message.kind === 'write';
      if (isRequest && message.epoch >= (disk?.promised ?? 0)) timely.add(`${monitor} ${requestName(message)}`);
    },
    onEffect: ({ monitor, disk }, effect) => {
      if (effect.kind !== 'send' || disk === null) return;
      const { message, to } = effect;
      const isStale =
        message.kind === 'leased'
          ? (leaseEpochs.get(monitor) ?? 0) < disk.promised
          : isConsent(message) && !timely.has(`${monitor} ${requestName(message)}`);
      if (!isStale) return;
      const text = `${monitor} has promised epoch ${disk.promised}, and sends ${to} "${message.kind}" for an earlier one`;
      throw new Violation('stale-epoch', text);
    },
  };
}

type Answer = Extract<Message, { kind: 'vote' | 'written' }>;

function isConsent(message: Message): message is Answer {
  return (message.kind === 'vote' && message.isGranted) || (message.kind === 'written' && message.isStored);
}

/** A key that a request and its response share. */
function requestName(message: Answer | Extract<Message, { kind: 'voteRequest' | 'write' }>): string {
  if (message.kind === 'write') return `group state ${message.epoch}/${message.groupState.version}`;
  return message.kind === 'written' ? `group state ${message.epoch}/${message.version}` : `vote ${message.epoch}`;
}
