// Infers which hosts of a group can reach each other, from the monitors' probes of the servers and from which monitors
// are live.

import type { GroupDocument } from '../../../api/group.js';
import { hostOf } from './format.js';

/** As far as the monitor that serves the page knows. */
export type Reachability = 'itself' | 'yes' | 'no' | 'unknown';

export interface Connectivity {
  /** The hosts that the serving monitor cannot reach come last. */
  readonly hosts: readonly string[];
  /** The index of the first of those hosts. */
  readonly partitionAt: number;
  readonly reaches: (from: string, to: string) => Reachability;
}

export function connectivityOf(group: GroupDocument): Connectivity {
  const self = hostOf(group.responder.monitor);
  const reaches = (from: string, to: string): Reachability => {
    if (from === to) return 'itself';
    const isLive = group.monitors.some(({ monitor, is_live }) => hostOf(monitor) === to && is_live);
    if (from === self && isLive) return 'yes';
    return reachabilityOf(group, from, to);
  };
  const all = [
    ...new Set([...group.servers.map(({ host }) => host), ...group.monitors.map((each) => hostOf(each.monitor))]),
  ];
  const reachable = all.filter((host) => host === self || reaches(self, host) === 'yes');
  return {
    hosts: [...reachable, ...all.filter((host) => !reachable.includes(host))],
    partitionAt: reachable.length,
    reaches,
  };
}

/** Uses the probes from one host to the server on the other. Any response, even a refusal, proves connectivity. */
function reachabilityOf({ servers, monitors }: GroupDocument, from: string, to: string): Reachability {
  const isLive = monitors.some(({ monitor, is_live }) => hostOf(monitor) === from && is_live);
  const evidence = servers.find(({ host }) => host === to)?.evidence ?? [];
  const view = evidence.find(({ monitor }) => hostOf(monitor) === from);
  if (!isLive || view === undefined) return 'unknown';
  if (view.status !== 'silent') return 'yes';
  // If even its local monitor gets no response, the server is hung, which says nothing about the network.
  const isHung = evidence.some((each) => hostOf(each.monitor) === to && each.status === 'silent');
  return isHung ? 'unknown' : 'no';
}

/** One sentence for each host that some other host cannot reach. */
export function partitionTexts(
  { hosts, reaches }: Connectivity,
  nameOf: (host: string) => string = String,
): readonly string[] {
  return hosts.flatMap((to) => {
    const connected = hosts.filter((from) => reaches(from, to) === 'yes').map(nameOf);
    const disconnected = hosts.filter((from) => reaches(from, to) === 'no').map(nameOf);
    if (disconnected.length === 0) return [];
    if (connected.length === 0) return [`${nameOf(to)} is unreachable: the host is down or partitioned.`];
    return [
      `${disconnected.join(', ')} cannot reach ${nameOf(to)}, but ${connected.join(', ')} can: this is a partial network partition.`,
    ];
  });
}
