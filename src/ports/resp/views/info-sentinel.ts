import { joinAddress } from '../../../platform/endpoint/host-port.js';
import { wireAddress } from './wire-address.js';
import type { Context } from '../context/context.js';
import type { InfoField } from './info-process.js';

/** The section that exporters read: one line a group. */
export function sentinelSection(context: Context): readonly InfoField[] {
  const { supervisor, sentinelState, nowMs } = context;
  const groups = supervisor.groupNames();
  const tilts = [...sentinelState.tiltSinceMs.values()];
  const tiltSeconds = tilts.length === 0 ? -1 : Math.floor((nowMs() - Math.min(...tilts)) / 1000);
  return [
    ['sentinel_masters', groups.length],
    ['sentinel_tilt', tilts.length === 0 ? 0 : 1],
    ['sentinel_tilt_since_seconds', tiltSeconds],
    ['sentinel_running_scripts', 0],
    ['sentinel_scripts_queue_length', 0],
    ['sentinel_simulate_failure_flags', crashFlags(context)],
    ...groups.flatMap((group, place) => groupLine(context, group, place)),
  ];
}

function crashFlags({ sentinelState }: Context): number {
  const election = sentinelState.crashPoints.includes('crash-after-election') ? 1 : 0;
  return election + (sentinelState.crashPoints.includes('crash-after-promotion') ? 2 : 0);
}

/** A group without a master is shown as down, with Sentinel's placeholder for an unknown address. */
function groupLine({ supervisor }: Context, group: string, place: number): InfoField[] {
  const snapshot = supervisor.snapshot(group);
  if (snapshot === undefined) return [];
  const master = snapshot.servers.find((one) => one.server === snapshot.clientMaster);
  const { host, port } = wireAddress(snapshot.clientMaster);
  const { workers } = snapshot;
  const isDown = workers?.isActiveActive === true ? workers.working < workers.needed : (master?.isOdown ?? true);
  const status = isDown ? 'odown' : master?.isSdown === true ? 'sdown' : 'ok';
  const replicas = snapshot.servers.length - (master === undefined ? 0 : 1);
  const address = joinAddress(host, port);
  const value = `name=${group},status=${status},address=${address},slaves=${replicas},sentinels=${snapshot.monitors.length}`;
  return [[`master${place}`, value]];
}
