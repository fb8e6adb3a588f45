// Predicts whether a change of the cluster configuration would stop writes, lose a quorum or allow two masters.

import { isDeepStrictEqual } from 'node:util';
import type { GroupSnapshot, ProbeResult, ServerId } from '../../sentinel/index.js';
import { isServing } from '../api/group-status.js';
import { virtualAddressText, type GroupConfig } from '../config/config.js';
import { minServers } from '../config/min-servers.js';
import { engineOf } from '../engines/registry.js';
import { pollUntil, type Timers } from '../platform/timers.js';
import { countText } from '../platform/values/measure-text.js';

const SUSPICION_TIMEOUT_MS = 2000;

/** One late response makes a server suspect. That should not refuse a change, so wait briefly for the response. */
export async function awaitLateServers(snapshot: () => GroupSnapshot | undefined, timers: Timers): Promise<void> {
  const isLate = () =>
    snapshot()?.servers.some(({ status }) => status.kind === 'suspect' && status.evidence === 'silent');
  await pollUntil(timers, () => isLate() !== true, { timeoutMs: SUSPICION_TIMEOUT_MS, everyMs: 50 });
}

/** For a led group that is running. `after` is undefined if the group is removed. Each risk is one sentence. */
export function changeRisks(
  snapshot: GroupSnapshot,
  before: GroupConfig,
  after: GroupConfig | undefined,
): readonly string[] {
  if (before.isWatched || snapshot.version === 0) return [];
  const risks = after === undefined ? removalRisks(snapshot, before) : settingRisks(snapshot, before, after);
  return risks.filter((risk) => risk !== false).map((risk) => `${before.name}: ${risk}`);
}

/** Only the master's own monitor can unfence it and disarm its watchdog, and only while it runs the group. */
function removalRisks(
  { master, lease, monitors, writeStop }: GroupSnapshot,
  { engine, virtualAddresses }: GroupConfig,
): readonly (string | false)[] {
  const kind = engineOf(engine);
  const isUnattended = monitors.some(({ monitor, isLive }) => monitor === lease.localMonitor && !isLive);
  return [
    isUnattended && `the monitor of its master ${master} is unreachable, so that server may stay fenced`,
    !isUnattended && writeStop !== null && `its master ${master} refuses writes now, and may continue to`,
    virtualAddresses.length > 0 &&
      `its virtual addresses would be removed (${virtualAddresses.map(virtualAddressText).join(', ')})`,
    kind.elects === 'monitors' &&
      !kind.hasData &&
      kind.guardsOnlyAddress !== true &&
      'its master would stop working, because nothing would renew its lease',
  ];
}

function settingRisks(snapshot: GroupSnapshot, before: GroupConfig, after: GroupConfig): readonly (string | false)[] {
  const voters = snapshot.monitors.filter(({ isLive, muted }) => isLive && muted === null).length;
  const replicas = snapshot.servers.filter((each) => each.role === 'replica' && isServing(each)).length;
  const [needed, neededBefore] = [minServers(after, snapshot) - 1, minServers(before, snapshot) - 1];
  const addressing = (group: GroupConfig) => [group.virtualAddresses, group.addressMode, group.virtualAddressConflict];
  return [
    after.quorum !== before.quorum &&
      (after.quorum ?? 0) > voters &&
      `a quorum of ${after.quorum} would stop writes, because only ${countText(voters, 'monitor')} can vote now`,
    needed > neededBefore &&
      needed > replicas &&
      `the master would need ${countText(needed, 'replica')} for each write, and has ${replicas} that are healthy`,
    after.isWatchdogOff === true &&
      before.isWatchdogOff !== true &&
      'without the watchdog, nothing would stop a master whose monitor has died, so a failover after the loss of its host would need ts failover --force',
    before.virtualAddresses.length > 0 &&
      !isDeepStrictEqual(addressing(before), addressing(after)) &&
      'its virtual addresses would be released for a moment, which resets the connections to them',
  ];
}

/** A monitor fences every server that it cannot confirm as the master, so a new group must be in order already. */
export function additionRisks({ name }: GroupConfig, probes: ReadonlyMap<ServerId, ProbeResult>): readonly string[] {
  const masters = [...probes].flatMap(([server, result]) =>
    result.kind === 'answered' && result.role === 'master' ? server : [],
  );
  const unusable = [...probes].flatMap(([server, result]) => {
    if (result.kind === 'faulty') return `${server} cannot be supervised: ${result.detail}`;
    return result.kind === 'silent' || result.kind === 'refused' ? `${server} does not respond` : [];
  });
  const rivals =
    masters.length > 1
      ? [`${masters.join(', ')} are all masters, and would refuse writes until you choose one with ts add server`]
      : [];
  return [...unusable, ...rivals].map((risk) => `${name}: ${risk}`);
}
