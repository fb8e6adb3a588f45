import type { Message, MonitorId } from '../../../sentinel/index.js';
import type { ActionContext } from './actions.js';
import type { Host } from '../model/host.js';
import type { Site } from '../model/site.js';

export interface Envelope {
  readonly to: MonitorId;
  readonly message: Message;
}

/** The message may be lost or duplicated. It is also lost if the network is cut while it is in flight. */
export function sendMessage(host: Host, { to, message }: Envelope, context: ActionContext): void {
  const { network, agenda } = context.site;
  const receiver = hostOfMonitor(context.site, to);
  const atMs = network.carries(host.n, receiver.n) ? network.arrivalMs(host.n, receiver.n, agenda.now) : null;
  if (atMs === null) return;
  const { life } = receiver;
  const arrive = (): void => {
    if (receiver.life === life && network.carries(host.n, receiver.n)) deliver(receiver, host, message, context);
  };
  agenda.later(atMs - agenda.now, arrive);
  if (network.isDoubled()) agenda.later(atMs - agenda.now, arrive);
}

/** A message to a paused process waits in its socket. */
function deliver(to: Host, from: Host, message: Message, context: ActionContext): void {
  context.later(to, 0, () => {
    context.site.observers.onDelivered(to, from.monitor, message);
    context.feed(to, { kind: 'received', from: from.monitor, message });
  });
}

function hostOfMonitor(site: Site, monitor: MonitorId): Host {
  const found = site.hosts.get(monitor);
  if (found === undefined) throw new RangeError(`no monitor ${monitor}`);
  return found;
}
