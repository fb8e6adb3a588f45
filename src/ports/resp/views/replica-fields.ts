import type { ServerSnapshot } from '../../../../sentinel/index.js';
import { wireAddress } from './wire-address.js';
import {
  contactFields,
  ownView,
  reportFields,
  serverFlags,
  wholeMs,
  type Field,
  type SettledView,
} from './instance-view.js';

/** SENTINEL REPLICAS: one replica of a group. */
export function replicaFields(group: SettledView, replica: ServerSnapshot): readonly Field[] {
  const { host, port } = wireAddress(replica.server);
  const upstream = wireAddress(ownView(group, replica)?.follows ?? null);
  const contact = contactFields(group, replica);
  return [
    ['name', replica.server],
    ['ip', host],
    ['port', port],
    ['runid', replica.instance ?? ''],
    ['flags', flags(group, replica).join(',')],
    ...contact.pending,
    ...contact.pings,
    ...downFields(replica),
    ['down-after-milliseconds', String(group.settings.downAfterMs)],
    ...reportFields(group, replica, 'slave'),
    ['master-link-down-time', replica.isLinked ? '0' : wholeMs(unlinkedMs(group, replica))],
    ['master-link-status', replica.isLinked ? 'ok' : 'err'],
    ['master-host', upstream.host],
    ['master-port', upstream.port],
    ['slave-priority', String(replica.priority ?? DEFAULT_PRIORITY)],
    ['slave-repl-offset', String(replica.position?.offset ?? 0)],
    ['replica-announced', '1'],
  ];
}

/** The default of Redis. */
const DEFAULT_PRIORITY = 100;

function flags(group: SettledView, replica: ServerSnapshot): string[] {
  const isTarget = replica.server === group.snapshot.target;
  return [...serverFlags(group, replica, 'slave'), ...(isTarget ? ['promoted'] : [])];
}

function downFields(replica: ServerSnapshot): readonly Field[] {
  return replica.isSdown ? [['s-down-time', wholeMs(replica.sdownForMs ?? 0)]] : [];
}

/** The link went down with the master or with the replica. If both are up, only the present state is known: 1 ms. */
function unlinkedMs({ master }: SettledView, replica: ServerSnapshot): number {
  return Math.max(master.sdownForMs ?? 0, replica.sdownForMs ?? 0, 1);
}
