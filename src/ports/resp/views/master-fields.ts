import { wireAddress } from './wire-address.js';
import { contactFields, reportFields, serverFlags, wholeMs, type Field, type SettledView } from './instance-view.js';

/** SENTINEL MASTER: the master of a group, and the group's settings. */
export function masterFields(group: SettledView): readonly Field[] {
  const { snapshot, settings, master } = group;
  const { host, port } = wireAddress(master.server);
  const contact = contactFields(group, master);
  const downMs = wholeMs(master.sdownForMs ?? 0);
  return [
    ['name', snapshot.group],
    ['ip', host],
    ['port', port],
    ['runid', master.instance ?? ''],
    ['flags', flags(group).join(',')],
    ...contact.pending,
    ...failoverState(group),
    ...contact.pings,
    ...optional(master.isSdown, ['s-down-time', downMs]),
    ...optional(master.isOdown, ['o-down-time', downMs]),
    ['down-after-milliseconds', String(settings.downAfterMs)],
    ...reportFields(group, master, 'master'),
    ['config-epoch', String(snapshot.epoch)],
    ['num-slaves', String(snapshot.servers.length - 1)],
    ['num-other-sentinels', String(snapshot.monitors.filter((monitor) => !monitor.isSelf).length)],
    ['quorum', String(snapshot.quorum)],
    ['failover-timeout', String(USUAL_FAILOVER_TIMEOUT_MS)],
    ['parallel-syncs', String(settings.parallelSyncs)],
  ];
}

/** The default of Redis Sentinel: its clients expect a value. */
const USUAL_FAILOVER_TIMEOUT_MS = 180_000;

function isChanging({ snapshot }: SettledView): boolean {
  return snapshot.phase === 'promoting' || snapshot.phase === 'switchover';
}

function flags(group: SettledView): string[] {
  return [...serverFlags(group, group.master, 'master'), ...(isChanging(group) ? ['failover_in_progress'] : [])];
}

/**
 * The table is written before and after a promotion. Between the two, Sentinel's name for the state is
 * `wait_promotion`.
 */
function failoverState(group: SettledView): readonly Field[] {
  return optional(isChanging(group), ['failover-state', 'wait_promotion']);
}

function optional(isShown: boolean, field: Field): readonly Field[] {
  return isShown ? [field] : [];
}
