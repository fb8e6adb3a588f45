import type { GroupConfig } from '../../config/config.js';
import { virtualAddressText } from '../../config/virtual-address.js';
import { toSeconds } from '../../values/times.js';

/** Settings by their names in quorate.yaml. Durations are in seconds, sizes in bytes. */
export type Settings = Readonly<Record<string, unknown>>;

/** The settings of a group that should be the same on every monitor. None of them can be a secret. */
export function sharedSettings(group: GroupConfig): Settings {
  return {
    engine: group.engine,
    watch_only: group.isWatched,
    servers: group.servers,
    quorum: group.quorum,
    down_after: toSeconds(group.downAfterMs),
    lease: toSeconds(group.lease?.lengthMs ?? null),
    min_healthy_replicas: group.minHealthyReplicas,
    reboot_after: toSeconds(group.rebootAfterMs),
    max_lag: group.maxLagBytes,
    handover_limit: toSeconds(group.handoverLimitMs),
    action_limit: toSeconds(group.actionLimitMs),
    parallel_syncs: group.parallelSyncs,
    virtual_addresses: group.virtualAddresses.map((each) => `${virtualAddressText(each)} on ${each.interfaceName}`),
    address_mode: group.addressMode,
    address_conflict: group.virtualAddressConflict,
    ...(group.confirmDelayMs === undefined ? {} : { confirm_delay: toSeconds(group.confirmDelayMs) }),
    ...(group.rejoin === undefined ? {} : { rejoin: group.rejoin }),
    engine_keys: numbersIn(group.engineKeys),
  };
}

/** The engine's own keys, as it reads them: durations in ms. A text might be a secret. */
function numbersIn(keys: GroupConfig['engineKeys']): Settings {
  return Object.fromEntries(Object.entries(keys).filter(([, value]) => typeof value === 'number'));
}
