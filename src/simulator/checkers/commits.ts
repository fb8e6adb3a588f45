import { holds, type Mark } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { newestGroupState } from '../model/voters.js';

/**
 * Checks that no commit is lost which a synchronous master has acknowledged: whenever a server acknowledges a commit, or
 * takes a write as the master of the newest group state, it has all of them. There is no excuse.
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
