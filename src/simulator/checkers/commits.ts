import { holds, type Mark } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { newestTable } from '../model/voters.js';

/**
 * Checks that no commit is lost which a synchronous master has acknowledged: whenever a server acknowledges a commit, or
 * takes a write as the master of the newest table, it has all of them. There is no excuse.
 */
export function watchCommits(site: Site): Observer {
  const latest = new Map<string, Mark>();
  const check = ({ id, lineage, position }: ModelServer): void => {
    for (const mark of latest.values()) {
      if (holds(lineage, position.offset, mark)) continue;
      throw new Violation('lost-commit', `${id} lacks acknowledged commits: ${mark.history} up to ${mark.offset}`);
    }
  };
  return {
    onCommit: (server, mark) => {
      if (mark.offset <= (latest.get(mark.history)?.offset ?? 0)) return;
      latest.set(mark.history, mark);
      check(server);
    },
    onWrite: (server) => {
      const table = latest.size === 0 ? null : newestTable(site);
      if (table?.phase === 'stable' && table.master === server.id) check(server);
    },
  };
}
