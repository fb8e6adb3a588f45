import { holds, type Mark } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { newestGroupState } from '../model/voters.js';

/**
 * With synchronous replication, a server must have every acknowledged commit whenever it acknowledges another one, or
 * accepts a write as the master of the newest group state. This rule has no excuses.
 */
export function watchCommits(site: Site): Observer {
  const latest = new Map<string, Mark>();
  const check = ({ id, lineages, position }: ModelServer): void => {
    for (const mark of latest.values()) {
      if (holds(lineages, position.offset, mark)) continue;
      throw new Violation('lost-commit', `${id} lacks acknowledged commits: ${mark.lineage} up to ${mark.offset}`);
    }
  };
  return {
    onCommit: (server, mark) => {
      if (mark.offset <= (latest.get(mark.lineage)?.offset ?? 0)) return;
      latest.set(mark.lineage, mark);
      check(server);
    },
    onWrite: (server) => {
      const groupState = latest.size === 0 ? null : newestGroupState(site);
      if (groupState?.phase === 'stable' && groupState.master === server.id) check(server);
    },
  };
}
