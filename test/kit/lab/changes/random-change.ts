// Draws a change of the cluster configuration.

import type { ConfigDocument } from '../../../../src/api/config.js';
import { withValue } from '../../../../src/config/cluster/changes.js';
import type { ClusterDocument, Named } from '../../../../src/config/cluster/document.js';
import { earlierDocuments } from '../../../../src/config/cluster/revision.js';
import type { Random } from '../../../../tools/random.js';

export interface RandomChange {
  /** A key, `add group`, `remove group` or `rollback`. */
  readonly kind: string;
  readonly configuration: ClusterDocument;
  readonly force: boolean;
}

/** Undefined restores the default. For Redis, `min_healthy_replicas` is the nearest to `acknowledgements`. */
const SETTINGS: Readonly<Record<string, readonly unknown[]>> = {
  lease: ['1s', '1500ms', '2s', '4s', undefined],
  down_after: ['1s', '1200ms', '1500ms', '2s'],
  quorum: [2, 3, undefined],
  min_healthy_replicas: [1, 2, undefined],
  replica_timeout: ['2s', '3s', '4s'],
  max_lag: ['2MB', '8MB', undefined],
  parallel_syncs: [1, 2, undefined],
};

/** With `force` these may stop writes, but never allow two masters. */
const FORCED = ['quorum', 'min_healthy_replicas'];

/** `second` is the group that is added and removed. Now and then the change is invalid. */
export function drawChange(random: Random, current: ConfigDocument, second: Named): RandomChange {
  const { configuration, revision, history } = current;
  const pick = <T>(items: readonly T[]) => items[random.roll(items.length)] as T;
  const roll = random.roll(100);
  const hasSecond = configuration.groups.some(({ name }) => name === second.name);
  // It stays for longer than it is away, so that it has failovers too.
  if (roll < (hasSecond ? 4 : 20)) {
    const changed = withValue(configuration, ['groups', second.name], hasSecond ? undefined : second);
    return { kind: hasSecond ? 'remove group' : 'add group', configuration: changed, force: false };
  }
  if (roll >= 90) {
    const earlier = [...earlierDocuments({ number: revision, document: configuration, history }).values()];
    return { kind: 'rollback', configuration: pick(earlier.slice(0, 20)), force: false };
  }
  const [group, [key, values]] = [pick(configuration.groups), pick(Object.entries(SETTINGS))];
  const value = random.roll(40) === 0 ? 'invalid' : pick(values.filter((each) => each !== group[key]));
  const force = FORCED.includes(key) && random.roll(2) === 0;
  return { kind: key, configuration: withValue(configuration, ['groups', group.name, key], value), force };
}
