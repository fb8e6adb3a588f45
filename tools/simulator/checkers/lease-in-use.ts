// The length of lease by which a local monitor must plan its fence, as far as its messages show. After the setting has
// been raised, it may go by a former length until it holds a lease of the new one.

import type { MonitorId } from '../../../sentinel/index.js';
import type { Cluster } from '../model/cluster.js';
import type { Host } from '../model/host.js';
import { configsOf } from '../model/timeouts.js';
import { electoratesOf } from '../model/voters.js';
import type { LeaseRequest } from './lease-requests.js';

export class LeaseInUse {
  readonly #cluster: Cluster;
  /** How many of its former settings each monitor has left behind. */
  readonly #outdated = new Map<Host, number>();
  /** The voters that have granted the configured length since a monitor's settings last changed. */
  readonly #grants = new Map<Host, { readonly changes: number; readonly voters: Set<MonitorId> }>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  lengthMs(host: Host): number {
    const configs = configsOf(this.#cluster, host).slice(this.#outdated.get(host) ?? 0);
    return Math.min(...configs.map(({ lease }) => lease.lengthMs));
  }

  onStart(host: Host): void {
    this.#outdated.set(host, host.formerConfigs.length);
  }

  /** A grant that has taken half of its length to arrive does not count. */
  onGrant(host: Host, voter: MonitorId, request: LeaseRequest): void {
    const { lengthMs, stopMs = 0 } = this.#cluster.configOf(host.monitor).lease;
    const isTimely = this.#cluster.scheduler.now - request.atMs < lengthMs / 2;
    if (isTimely && request.lengthMs >= lengthMs + stopMs) this.#grantingVoters(host).add(voter);
  }

  /** A heartbeat ends a step, so the monitor has had the chance to see that more than half of the new lease is left. */
  onHeartbeat(host: Host): void {
    if (this.#outdated.get(host) === host.formerConfigs.length) return;
    const { lease, quorum } = this.#cluster.configOf(host.monitor);
    const granting = this.#grantingVoters(host);
    const isGranted = electoratesOf(this.#cluster, host.state?.record ?? null).every((voters) => {
      const needed = Math.min(voters.length, Math.max(Math.floor(voters.length / 2) + 1, quorum ?? 0));
      return voters.filter((voter) => granting.has(voter)).length >= needed;
    });
    const halfMs = lease.lengthMs / 2 / host.clock.rate;
    if (isGranted && host.addressUntilMs - this.#cluster.scheduler.now > halfMs)
      this.#outdated.set(host, host.formerConfigs.length);
  }

  #grantingVoters(host: Host): Set<MonitorId> {
    const [known, changes] = [this.#grants.get(host), host.formerConfigs.length];
    const grants = known?.changes === changes ? known : { changes, voters: new Set([host.monitor]) };
    this.#grants.set(host, grants);
    return grants.voters;
  }
}
