import type { MonitorId, GroupState } from '../../../sentinel/index.js';

/** Tracks which monitors have ever stored each version of the group state. */
export class GroupStateHolders {
  readonly #holders = new Map<string, Set<MonitorId>>();

  add(monitor: MonitorId, groupState: GroupState | null): void {
    if (groupState !== null) this.#holders.set(keyOf(groupState), new Set([...this.of(groupState), monitor]));
  }

  of(groupState: GroupState): ReadonlySet<MonitorId> {
    return this.#holders.get(keyOf(groupState)) ?? new Set();
  }
}

function keyOf({ epoch, version }: GroupState): string {
  return `${epoch}/${version}`;
}
