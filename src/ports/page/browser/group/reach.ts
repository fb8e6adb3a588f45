import type { GroupDocument } from '../../../../api/group.js';
import { hostOf } from '../pieces/host.js';

/** Whether one host reaches another, as far as the asked monitor knows. */
export type Reachability = 'itself' | 'yes' | 'no' | 'unknown';

/** Which hosts of a group reach each other. */
export interface Reach {
  /** Those that the asked monitor does not reach come last. */
  readonly hosts: readonly string[];
  /** The place in `hosts` where those begin. */
  readonly cutAt: number;
  readonly sees: (from: string, to: string) => Reachability;
}

/** Works it out from what each monitor sees of the servers, and from which monitors can be heard; pure. */
export function reachOf(group: GroupDocument): Reach {
  const own = hostOf(group.asked.monitor);
  const sees = (from: string, to: string): Reachability => {
    if (from === to) return 'itself';
    const isHeard = group.monitors.some(({ monitor, is_live }) => hostOf(monitor) === to && is_live);
    if (from === own && isHeard) return 'yes';
    return reachabilityOf(group, from, to);
  };
  const all = [
    ...new Set([...group.servers.map(({ host }) => host), ...group.monitors.map((each) => hostOf(each.monitor))]),
  ];
  const near = all.filter((host) => host === own || sees(own, host) === 'yes');
  return { hosts: [...near, ...all.filter((host) => !near.includes(host))], cutAt: near.length, sees };
}

/** What the monitor on one host sees of the server on the other. Any answer shows that the network works. */
function reachabilityOf({ servers, monitors }: GroupDocument, from: string, to: string): Reachability {
  const isHeard = monitors.some(({ monitor, is_live }) => hostOf(monitor) === from && is_live);
  const evidence = servers.find(({ host }) => host === to)?.evidence ?? [];
  const view = evidence.find(({ monitor }) => hostOf(monitor) === from);
  if (!isHeard || view === undefined) return 'unknown';
  if (view.sees !== 'silent') return 'yes';
  // The server hangs, if even the monitor beside it gets no answer. That says nothing about the network.
  const isHanging = evidence.some(({ monitor, sees }) => hostOf(monitor) === to && sees === 'silent');
  return isHanging ? 'unknown' : 'no';
}

/** A sentence for each host that others do not reach; pure. */
export function cutTexts({ hosts, sees }: Reach): readonly string[] {
  return hosts.flatMap((to) => {
    const seers = hosts.filter((from) => sees(from, to) === 'yes');
    const blind = hosts.filter((from) => sees(from, to) === 'no');
    if (blind.length === 0) return [];
    if (seers.length === 0) return [`Nobody reaches ${to}: the host is down, or cut off.`];
    return [`${blind.join(', ')} cannot reach ${to}, but ${seers.join(', ')} can: the network between them is broken.`];
  });
}
