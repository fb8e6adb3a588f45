// Points the master's Service at the pod that holds the lease. The Service only routes: a pod that it names wrongly is
// fenced or a replica, so no guarantee about writes depends on this module (ADR 0115).

import { isIPv6 } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { hostOf, type GroupSnapshot, type ServerId } from '../../sentinel/index.js';
import { findLocalServer } from '../api/probe.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import type { ObjectName } from './api.js';
import { holdsLease, type PodContext } from './context.js';

export interface MasterEndpointOptions extends Pick<PodContext, 'settings' | 'api' | 'snapshot' | 'timers' | 'log'> {
  readonly isStopping: () => boolean;
  /** Closes the connections of a server's clients. */
  readonly disconnectClients: (server: ServerId, timeoutMs: number) => Promise<unknown>;
}

const SERVICE_LABEL = 'kubernetes.io/service-name';
/** Makes each new master write, even if the slice names its pod already. That invalidates all writes in flight. */
const VERSION_ANNOTATION = 'quorate/group-state';
const PERIOD_MS = { min: 50, max: 2000 };
/**
 * Until kube-proxy has followed the slice, new connections still reach the former master, and would stay there. It
 * needs some milliseconds, a second if it has just run, and longer in a large cluster.
 */
const DISCONNECT_AFTER_MS = [200, 1200, 10_000];
/**
 * The Service may have moved while this monitor was down. A new pod cannot tell itself from that case, and has readers
 * by the time of the last disconnection.
 */
const DISCONNECT_AFTER_START_MS = DISCONNECT_AFTER_MS.slice(0, -1);
/** A pod that is stopping has no readers to spare, so its late clients need not wait that long. */
const DISCONNECT_EVERY_MS = 150;

const strings = z.optional(z.record(z.string(), z.string()));
const endpointSchema = z.looseObject({
  addresses: z.array(z.string()),
  targetRef: z.optional(z.looseObject({ name: z.optional(z.string()) })),
});
const sliceSchema = z.object({
  metadata: z.object({ resourceVersion: z.string(), labels: strings, annotations: strings }),
  endpoints: z.nullish(z.array(endpointSchema)),
  ports: z.optional(z.unknown()),
});
type Slice = z.output<typeof sliceSchema>;

export class MasterEndpoint {
  readonly #options: MasterEndpointOptions;
  readonly #slice: ObjectName;
  /** Where the Service sends clients, as far as this pod knows. */
  #route: 'unknown' | 'here' | 'elsewhere' = 'unknown';
  #pollMs = PERIOD_MS.min;
  #disconnectsAtMs: readonly number[] = [];

  constructor(options: MasterEndpointOptions) {
    this.#options = options;
    this.#slice = { kind: 'EndpointSlice', name: options.settings.master_service };
  }

  /** A step of a `ControlLoop`. */
  async step(): Promise<number> {
    const { api, snapshot } = this.#options;
    if (this.#route === 'elsewhere' && !holdsLease(snapshot())) return this.#disconnectLateClients();
    const slice = await api.get(this.#slice, sliceSchema);
    // The lease is checked after the read. So a successor writes later, and changes the version that was read.
    const group = snapshot();
    if (!holdsLease(group)) return this.#release(slice, group);
    [this.#route, this.#pollMs] = ['here', PERIOD_MS.min];
    // kube-proxy applies one change a second, which the successor needs.
    if (group.phase !== 'stable') return PERIOD_MS.min;
    if (slice === null) await this.#create();
    return slice !== null && (await this.#claim(slice, group)) ? PERIOD_MS.max : PERIOD_MS.min;
  }

  /** Writes no endpoint, because this request has no precondition. The slice is deleted with its Service. */
  async #create(): Promise<void> {
    const { api, settings } = this.#options;
    const { name } = this.#slice;
    const owner = await api.get({ kind: 'Service', name }, z.object({ metadata: z.object({ uid: z.string() }) }));
    if (owner === null) throw new Error('it does not exist. Restore it with helm upgrade');
    await api.apply(this.#slice, {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: {
        name,
        labels: { 'endpointslice.kubernetes.io/managed-by': 'quorate' },
        ownerReferences: [{ apiVersion: 'v1', kind: 'Service', name, uid: owner.metadata.uid }],
      },
      addressType: isIPv6(settings.pod_address) ? 'IPv6' : 'IPv4',
    });
  }

  /** False if the slice has changed since it was read. */
  async #claim(slice: Slice, { self, master, epoch, version }: GroupSnapshot): Promise<boolean> {
    const { api, settings, log } = this.#options;
    const { resourceVersion, labels, annotations } = slice.metadata;
    const targetRef = { kind: 'Pod', namespace: settings.namespace, name: hostOf(self) };
    const wanted = {
      metadata: {
        resourceVersion,
        labels: { ...labels, [SERVICE_LABEL]: this.#slice.name },
        annotations: { ...annotations, [VERSION_ANNOTATION]: `${epoch}/${version}` },
      },
      endpoints: [{ addresses: [settings.pod_address], conditions: { ready: true }, targetRef }],
      ports: master && [{ name: 'redis', protocol: 'TCP', port: splitAddress(master).port }],
    };
    if (isDeepStrictEqual(slice, wanted)) return true;
    const isWritten = await api.patch(this.#slice, wanted);
    if (isWritten) log.info({ service: this.#slice.name }, 'the Service points to this pod');
    return isWritten;
  }

  /** Leaves the slice to the successor, but removes an address that Kubernetes may give to another pod. */
  async #release(slice: Slice | null, group: GroupSnapshot): Promise<number> {
    const { api, settings, timers, isStopping } = this.#options;
    const own = slice?.endpoints?.find(({ targetRef }) => targetRef?.name === hostOf(group.self));
    if (slice === null || own === undefined) {
      const delaysMs = this.#route === 'here' ? DISCONNECT_AFTER_MS : DISCONNECT_AFTER_START_MS;
      if (this.#route !== 'elsewhere') this.#disconnectsAtMs = delaysMs.map((ms) => timers.nowMs() + ms);
      this.#route = 'elsewhere';
      return 0;
    }
    const isCurrent = own.addresses.includes(settings.pod_address);
    if (isCurrent) this.#route = 'here';
    if (!isCurrent || (isStopping() && !group.hasQuorum))
      await api.patch(this.#slice, { metadata: { resourceVersion: slice.metadata.resourceVersion }, endpoints: [] });
    return (this.#pollMs = Math.min(PERIOD_MS.max, 1.3 * this.#pollMs));
  }

  async #disconnectLateClients(): Promise<number> {
    const { timers, snapshot, disconnectClients, isStopping } = this.#options;
    const [atMs = Number.POSITIVE_INFINITY, ...later] = this.#disconnectsAtMs;
    if (timers.nowMs() < atMs) return Math.min(PERIOD_MS.max, atMs - timers.nowMs());
    const group = snapshot();
    const local = findLocalServer(group)?.server;
    // A monitor that has just started may not know of the successor yet.
    if (group.phase !== 'stable' || local?.role !== 'replica') return DISCONNECT_EVERY_MS;
    this.#disconnectsAtMs = isStopping() ? [timers.nowMs() + DISCONNECT_EVERY_MS] : later;
    await disconnectClients(local.server, PERIOD_MS.max);
    return 0;
  }
}
