import { isFenceConfirmed, serversOf, type Epoch, type State } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import { common } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Site } from '../model/site.js';

/** A successor, and the monitor that compares it with its witnesses. */
export interface Gathering {
  readonly site: Site;
  readonly host: Host;
  readonly successor: ModelServer;
  /** The epoch of the failover, and the master being replaced. */
  readonly epoch: Epoch;
  readonly lost: ModelServer;
  /** The witnesses whose writes the successor has. */
  readonly covered: Set<ModelServer>;
}

/**
 * Models one round of src/monitor/gather-writes.ts: the successor fetches the writes of each witness whose position is
 * final. The model compares the actual streams rather than the reported positions.
 */
export function gatherWrites(gathering: Gathering): void {
  const {
    site,
    host: { n, state },
    successor,
    lost,
    covered,
  } = gathering;
  if (state === null || !successor.isUp || successor.isHung) return;
  for (const other of site.servers.values()) {
    if (other === successor || covered.has(other) || !serversOf(state).includes(other.id)) continue;
    if (!other.isUp || other.isHung || !site.network.reaches(n, other.n) || !isFinal(gathering, state, other)) continue;
    const shared = common(successor.stream, other.stream);
    // The lost master never acknowledged anything that a witness wrote after diverging from it.
    if (shared < common(other.stream, lost.stream)) {
      if (shared < successor.position.offset) continue;
      successor.follow(other.id);
      successor.catchUp(other.stream);
    }
    covered.add(other);
  }
}

function isFinal({ epoch, lost }: Gathering, state: State, witness: ModelServer): boolean {
  const isStopped = witness === lost && (witness.role === 'replica' || witness.isFenced);
  return isStopped || witness.detachedInEpoch === epoch || isFenceConfirmed(state, epoch);
}
