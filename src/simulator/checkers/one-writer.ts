import type { ServerId } from '../../../sentinel/index.js';
import type { Excuse } from '../model/excuses.js';
import { isAwake } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { createExcuses, watchArming } from './local-monitor-watch.js';

/**
 * A master that was cut off while it was unfenceable may accept writes until its replica rule stops it ("The limit of
 * this argument" in sentinel/README.md). That excuse does not apply to a server that a monitor unfences while another
 * one is writable, nor with a watchdog or power fencing.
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
      // A command sent before the whole host was paused runs when the server resumes.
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

/** Without leases a second master is allowed, so it is only counted. */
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
