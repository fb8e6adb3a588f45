import type { ServerId } from '../../../sentinel/index.js';
import type { Excuse } from '../model/excuses.js';
import { isAwake } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { createExcuses, watchArming } from './local-monitor-watch.js';

/**
 * Checks that at most one server takes writes at any time. There is one exception ("The limit of this argument" in
 * sentinel/README.md): a master that was cut off while nobody could fence it takes writes until its own limit stops it.
 * local-monitor-watch.ts decides which masters these are. A server that a monitor opens while another one takes writes is no
 * exception. Nor is there one under a watchdog or with power fencing.
 */
export function watchWriters(site: Site): Observer {
  const excuses = createExcuses(site);
  const open = new Set<ServerId>();
  const openedBeside = new Set<ServerId>();
  const armed = watchArming(site);
  const hasPowerFence = [...site.hosts.keys()].some((monitor) => site.configOf(monitor).hasPowerFence === true);
  const excuseOf = (server: ModelServer): Excuse | null => {
    const excuse = openedBeside.has(server.id) ? null : excuses.excuseOf(server);
    return excuse === 'one-writer/host-removed' || !(hasPowerFence || armed.isOwed(server)) ? excuse : null;
  };
  return {
    onForgotten: armed.onForgotten,
    onAction: (server, action, by) => {
      armed.onAction(server, action, by);
      // A command from before a pause of the whole host is carried out when the server wakes up.
      if (!isAwake(by) || open.has(server.id) || !server.isWritable) return;
      if ([...site.servers.values()].some((other) => other !== server && other.isWritable)) openedBeside.add(server.id);
    },
    onMoment: () => {
      excuses.update();
      let writers = 0;
      for (const server of site.servers.values()) {
        if (server.role === 'master' && !server.isFenced) open.add(server.id);
        else if (open.delete(server.id)) openedBeside.delete(server.id);
        if (server.isWritable) writers += 1;
      }
      if (writers > 1) judge(site, excuseOf);
      else if (openedBeside.size > 0) openedBeside.clear();
    },
  };
}

/** Without leases nothing is promised about a second master. Its cases are only counted. */
export function countWriters(site: Site): Observer {
  return {
    onWrite: (server) => {
      for (const other of site.servers.values())
        if (other !== server && other.isWritable) site.excuse('one-writer/leases-off');
    },
  };
}

function judge(site: Site, excuseOf: (server: ModelServer) => Excuse | null): void {
  const writers = [...site.servers.values()].filter((server) => server.isWritable);
  const excuses = writers.flatMap((server) => excuseOf(server) ?? []);
  if (writers.length - excuses.length < 2)
    return excuses.slice(0, writers.length - 1).forEach((excuse) => site.excuse(excuse));
  throw new Violation('one-writer', `${writers.map(({ id }) => id).join(' and ')} take writes at the same time`);
}
