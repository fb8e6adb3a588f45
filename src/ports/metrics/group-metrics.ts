import type { GroupSnapshot } from '../../../sentinel/index.js';
import type { ReadMetric, Sample } from './sample.js';
import { groupStatus } from '../../api/group-status.js';

/** The metrics of each group. */
export const GROUP_METRICS: readonly ReadMetric[] = [
  groupGauge('quorate_epoch', 'Epoch of the group state.', ({ epoch }) => epoch),
  groupGauge('quorate_group_state_version', 'Version of the group state.', ({ version }) => version),
  groupGauge(
    'quorate_monitors_live',
    'Monitors of the group that this one hears, itself included.',
    ({ monitors }) => monitors.filter(({ isLive }) => isLive).length,
  ),
  groupGauge('quorate_monitors', 'Monitors of the group that vote.', ({ monitors }) => monitors.length),
  groupGauge('quorate_has_quorum', '1 while the live monitors suffice to replace a master, else 0.', ({ hasQuorum }) =>
    Number(hasQuorum),
  ),
  groupGauge(
    'quorate_members_may_fail',
    'How many more members may fail; negative while too few work. Only for the engines http, rabbitmq and mongodb.',
    ({ workers }) => (workers === undefined ? null : workers.working - workers.needed),
  ),
  groupGauge(
    'quorate_problems',
    'Problems that the engine has found in the group.',
    ({ notes }) => notes.filter(({ kind }) => kind === 'concern' || kind === 'serverFaulty').length,
  ),
  groupGauge('quorate_paused', '1 while an operator has switched automatic failovers off, else 0.', ({ notes }) =>
    Number(notes.some(({ kind }) => kind === 'paused')),
  ),
  groupGauge(
    'quorate_master_takes_writes',
    '1 while clients can write to the master, as far as this monitor knows, else 0.',
    (snapshot) => Number(takesWrites(snapshot)),
  ),
  {
    name: 'quorate_master_refuses_writes',
    kind: 'gauge',
    help: '1 for the cause for which the master refuses writes; absent while there is none.',
    labels: ['group', 'cause'],
    read: ({ groups }) =>
      groups.flatMap(({ snapshot: { group, writeStop } }) =>
        writeStop === null ? [] : [{ labels: { group, cause: writeStop.cause }, value: 1 }],
      ),
  },
  groupGauge(
    'quorate_master_guarded',
    "1 while the monitor on the master's host runs, so that it can fence the master, else 0; absent where leases are off.",
    isGuarded,
  ),
  groupGauge(
    'quorate_lease_left_seconds',
    'How much longer the master may take writes if its lease is not renewed; 0 without a lease, absent where leases are off.',
    ({ lease }) => (lease.isOn ? (lease.heldMs ?? 0) / 1000 : null),
  ),
  groupGauge(
    'quorate_virtual_address_held',
    '1 while this host has the virtual addresses of the group, else 0; absent where it has none.',
    ({ virtualAddress }) => (virtualAddress === null ? null : Number(virtualAddress === 'held')),
  ),
  groupGauge(
    'quorate_last_change_timestamp_seconds',
    'Unix time of the last change of master or order; absent before the first group state.',
    ({ sinceUnixMs }) => (sinceUnixMs === null ? null : sinceUnixMs / 1000),
  ),
  {
    name: 'quorate_notifications_waiting',
    kind: 'gauge',
    help: 'Events of the group that wait to be sent, by the kind of channel.',
    labels: ['group', 'channel'],
    read: ({ groups }) =>
      groups.flatMap(({ snapshot: { group }, channels }) =>
        channels.map(({ channel, waiting }) => ({ labels: { group, channel: kindOf(channel) }, value: waiting })),
      ),
  },
];

/** The rest of the name may be long, or private, such as the addresses of a mail. There is one channel of each kind. */
function kindOf(channel: string): string {
  return channel.replace(/ .*/s, '');
}

/** A monitor that cannot reach the master reports no. The master takes writes if any monitor reports yes. */
function takesWrites(snapshot: GroupSnapshot): boolean {
  const { master, phase, servers, writeStop, workers } = snapshot;
  if (workers?.isActiveActive === true) return groupStatus(snapshot) !== 'no-writes';
  const holder = servers.find(({ server }) => server === master);
  const isThere = holder !== undefined && !holder.isOdown && !holder.isSdown;
  return isThere && phase !== 'promoting' && writeStop === null;
}

/** A local monitor that this monitor cannot hear may still run: look at the metrics of the local monitor and the others as well. */
function isGuarded({ lease, master, servers, monitors }: GroupSnapshot): number | null {
  const localMonitor = servers.find(({ server }) => server === master)?.localMonitor ?? null;
  if (!lease.isOn || localMonitor === null) return null;
  return Number(monitors.some(({ monitor, isLive }) => monitor === localMonitor && isLive));
}

function groupGauge(
  name: ReadMetric['name'],
  help: string,
  valueOf: (snapshot: GroupSnapshot) => number | null,
): ReadMetric {
  return {
    name,
    kind: 'gauge',
    help,
    labels: ['group'],
    read: ({ groups }) =>
      groups.flatMap(({ snapshot }): Sample[] => {
        const value = valueOf(snapshot);
        return value === null ? [] : [{ labels: { group: snapshot.group }, value }];
      }),
  };
}
