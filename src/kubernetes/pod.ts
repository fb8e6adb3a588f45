// A monitor in a pod of the Helm chart. It does what an operator and systemd do on a host, in loops that are independent
// of each other. No failover waits for any of them (ADR 0115).

import type { HostFinding } from '../api/config.js';
import type { ClusterControl, Supervisor } from '../api/supervisor.js';
import { differences } from '../config/cluster/changes.js';
import { sharedPartOf } from '../config/file/document.js';
import type { KubernetesSettings } from '../config/file/schema.js';
import type { HostFile } from '../config/load.js';
import { isHostName } from '../platform/endpoint/host-port.js';
import { createKubernetesApi, type KubernetesApi } from './api.js';
import { holdsLease, type PodContext } from './context.js';
import { ControlLoop } from './control-loop.js';
import { MasterEndpoint, type MasterEndpointOptions } from './master-endpoint.js';
import { reconcileMembers, type MembersOptions } from './members.js';
import { PodAddresses, podSchema, type PodAddressesOptions } from './pod-addresses.js';
import { PreStop } from './pre-stop.js';

export interface PodOptions
  extends Pick<PodContext, 'settings' | 'timers' | 'log'>,
    Pick<PodAddressesOptions, 'linkedAddressOf' | 'isRemoved'>,
    Pick<MembersOptions, 'probe'>,
    Pick<MasterEndpointOptions, 'disconnectClients'> {
  /** Generated from the chart's values when the pod was created. */
  readonly file: HostFile;
  readonly group: string;
  /** Like `ClusterControl.apply`, which refuses all changes in a pod. */
  readonly applyValues: ClusterControl['apply'];
  readonly onFindings: () => void;
}

const SETTINGS_PERIOD_MS = 5000;
const RIGHTS_PERIOD_MS = 60_000;

export class Pod {
  readonly addresses: PodAddresses;
  readonly #options: PodOptions;
  readonly #api: KubernetesApi;
  readonly #loops: ControlLoop[] = [];
  /** By their effect. */
  readonly #problems = new Map<string, string | null>();

  constructor(options: PodOptions) {
    this.#options = options;
    this.#api = createKubernetesApi(options.settings, options.timers);
    this.addresses = new PodAddresses({ ...options, api: this.#api, self: options.file.config.address });
  }

  start(supervisor: Supervisor): void {
    const { group, settings, file } = this.#options;
    const snapshot: PodContext['snapshot'] = () => {
      const found = supervisor.snapshot(group);
      if (found === undefined) throw new Error(`the cluster has no group ${group}. Restore the value masterName`);
      return found;
    };
    const request: PodContext['request'] = (change) => supervisor.request(group, change);
    const context = { ...this.#options, api: this.#api, supervisor, snapshot, request };
    const preStop = new PreStop(context);
    const endpoint = new MasterEndpoint({ ...context, isStopping: () => preStop.isStopping() });
    const routing = this.#run(`the Service ${settings.master_service} cannot follow the master`, () => endpoint.step());
    supervisor.listen(() => routing.wake());
    this.#run('the master cannot be moved before this pod stops', () => preStop.step());
    this.#run('the members cannot follow the StatefulSet', () => reconcileMembers(context));
    this.#run('the Helm values cannot be applied', () => this.#applyValues(context).then(() => SETTINGS_PERIOD_MS));
    this.#run('a new pod is found only through DNS', () =>
      this.#api.get({ kind: 'Pod', name: file.config.address }, podSchema).then(() => RIGHTS_PERIOD_MS),
    );
  }

  findings(): readonly HostFinding[] {
    return [...this.#problems].flatMap(([effect, reason]) =>
      reason === null ? [] : { kind: 'kubernetes', text: `${effect}: ${reason}` },
    );
  }

  close(): void {
    for (const part of [...this.#loops, this.addresses, this.#api]) part.close();
  }

  #run(effect: string, step: () => Promise<number>): ControlLoop {
    const onProblem = (reason: string | null): void => {
      this.#problems.set(effect, reason);
      this.#options.onFindings();
    };
    const loop = new ControlLoop({ step, onProblem, timers: this.#options.timers });
    this.#loops.push(loop);
    loop.wake();
    return loop;
  }

  /** The master's values count. During an upgrade the master moves to an updated pod, and stays among those. */
  async #applyValues({ supervisor, snapshot }: PodContext): Promise<void> {
    if (!holdsLease(snapshot())) return;
    const { revision, configuration: current } = supervisor.cluster.describe();
    const values = sharedPartOf(this.#options.file.data);
    const groups = values.groups.map((group) => ({ ...group, servers: current.groups[0]?.['servers'] }));
    const configuration = { ...values, groups };
    if (revision === 0 || differences(current, configuration).length === 0) return;
    const author = { by: 'helm', reason: 'the values have changed' };
    await this.#options.applyValues({
      ...author,
      configuration,
      baseRevision: revision,
      isForced: false,
      // Helm has nobody to ask, and its values are the only source.
      confirmation: true,
      isDryRun: false,
    });
  }
}

/** What Sentinel clients are told to connect to. `address` is undefined if the pod has never been found. */
export function announcedHost({ announce, domain }: KubernetesSettings, pod: string, address?: string): string {
  if (!isHostName(pod)) return pod;
  return (announce === 'addresses' ? address : undefined) ?? `${pod}.${domain}`;
}
