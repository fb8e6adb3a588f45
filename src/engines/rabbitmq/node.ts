// Probes one RabbitMQ node. Every probe checks liveness; nodes, queues and the canary are checked less often.

import { readFile } from 'node:fs/promises';
import { healthyReport, type Concern, type ProbeResult, type ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Endpoint } from '../../platform/endpoint/resolver.js';
import { within } from '../../platform/timers.js';
import type { Auth, Caller } from '../contract/engine-kind.js';
import type { WatchedServer } from '../contract/engine.js';
import { faulty } from '../contract/faults.js';
import { portState, createWebClient, type NoReport, type WebClient } from '../http/web-client.js';
import type { PreparedTls } from '../http/prepare-tls.js';
import { Canary } from './canary.js';
import { concernsOf, hasAlarm, leadersOn, type Expectation } from './findings.js';
import type { RabbitmqSettings } from './keys.js';
import { hasStarted, ping, readView, type ClusterView } from './management.js';

/** State shared by the nodes of one group. */
export interface Cluster extends Caller {
  readonly auth: Auth | null;
  readonly tls: PreparedTls | null;
  readonly settings: RabbitmqSettings;
  readonly servers: readonly ServerId[];
  readonly nodes: Map<ServerId, RabbitNode>;
}

/** Generous, because a node responds slowly while it waits for a lost peer. */
const REFRESH_TIMEOUT_MS = 5000;

const MAINTENANCE = faulty('maintenance', 'it accepts no clients: it is drained, starting or stopping');

export class RabbitNode implements WatchedServer {
  readonly web: WebClient;
  /** Null until the first response. */
  name: string | null = null;
  /** Null while the node is unreachable. */
  view: ClusterView | null = null;
  /** True only if the node is known not to be serving. */
  isOutOfService = false;
  readonly #server: ServerId;
  readonly #endpoint: Endpoint;
  readonly #cluster: Cluster;
  readonly #canary: Canary;
  #viewBefore: ClusterView | null = null;
  #failure: NoReport | null = null;
  #canaryProblem: string | null = null;
  #settingProblem: string | null = null;
  #refreshing: Promise<void> | null = null;
  #refreshAtMs = 0;
  #isClosed = false;

  constructor(server: ServerId, cluster: Cluster) {
    this.#server = server;
    this.#cluster = cluster;
    const { management_port: port, vhost, path_prefix: prefix = '' } = cluster.settings;
    const address = (this.#endpoint = { ...splitAddress(server), resolver: cluster.resolver });
    const web = createWebClient({ ...cluster, address: { ...address, port }, maxBytes: 20e6 });
    this.web = { ...web, send: (path, ...rest) => web.send(prefix.replace(/\/+$/, '') + path, ...rest) };
    this.#canary = new Canary({ ...cluster, address, vhost });
  }

  /** Null if the last refresh failed. */
  get freshView(): ClusterView | null {
    return this.#failure === null ? this.view : null;
  }

  async probe(timeoutMs: number): Promise<ProbeResult> {
    const result = await this.#probe(timeoutMs);
    this.isOutOfService =
      result.kind === 'refused' || (result.kind === 'faulty' && ['maintenance', 'paused'].includes(result.fault));
    return result;
  }

  async #probe(timeoutMs: number): Promise<ProbeResult> {
    const { timers } = this.#cluster;
    const silence = await ping(this.web, timeoutMs);
    if (silence !== null) {
      [this.view, this.#refreshAtMs] = [null, 0];
      return silence.kind === 'refused' ? this.#whyRefused(timeoutMs / 4) : silence;
    }
    const refreshing = timers.nowMs() >= this.#refreshAtMs ? this.refresh() : Promise.resolve();
    if (this.view === null)
      await within({ timers, timeoutMs: timeoutMs / 4, work: refreshing, onTimeout: () => undefined });
    if (this.#failure?.kind === 'faulty') return this.#failure;
    return this.view === null ? { kind: 'loading' } : this.#reportOf(this.view);
  }

  /** Reads the nodes and queues, then sends a canary. */
  refresh(): Promise<void> {
    return (this.#refreshing ??= this.#refresh().finally(() => void (this.#refreshing = null)));
  }

  expectation(): Expectation {
    const { servers, nodes, settings, auth } = this.#cluster;
    const names = [...nodes.values()].flatMap(({ name }) => name ?? []);
    return { servers: servers.length, names, queues: new RegExp(settings.queues), user: auth?.user ?? 'USER' };
  }

  onConnectionLost(): void {}

  close(): Promise<void> {
    this.#isClosed = true;
    this.web.close();
    return Promise.resolve(this.#canary.close());
  }

  async #refresh(): Promise<void> {
    const { timers, settings, address } = this.#cluster;
    const found = await readView(this.web, REFRESH_TIMEOUT_MS);
    this.#refreshAtMs = timers.nowMs() + settings.check_interval;
    this.#failure = found.kind === 'view' ? (this.#otherName(found) ?? (await this.#whyClosed(found))) : found;
    if (this.#failure?.kind === 'faulty')
      [this.view, this.#canaryProblem, this.#refreshAtMs] = [null, null, timers.nowMs() + 1000];
    if (found.kind !== 'view' || this.#failure !== null || this.#isClosed) return;
    [this.#viewBefore, this.view] = [this.view, found];
    if (address === splitAddress(this.#server).host) this.#settingProblem = await settingProblem(found);
    void this.#canary
      .send(Math.min(REFRESH_TIMEOUT_MS, 0.9 * settings.check_interval))
      .then((problem) => void (this.#canaryProblem = problem));
  }

  #otherName({ overview: { cluster_name: name } }: ClusterView): NoReport | null {
    const wanted = this.#cluster.settings.cluster_name ?? name;
    return name === wanted ? null : faulty('other-cluster', `its cluster is named ${name}, not ${wanted}`);
  }

  /** In maintenance mode a node closes its client port, but may leave the management port open. */
  async #whyClosed({ overview }: ClusterView): Promise<NoReport | null> {
    this.name = overview.node;
    return (await portState(this.#endpoint, 1000, this.#cluster.timers)) === 'refused' ? MAINTENANCE : null;
  }

  #reportOf(view: ClusterView): ProbeResult {
    const { node, rabbitmq_version: version, cluster_name: cluster } = view.overview;
    const isAlarmed = view.nodes.some(({ name }) => hasAlarm(view, name, 'memory') || hasAlarm(view, name, 'disk'));
    const canary = `A canary message failed on ${node}: ${this.#canaryProblem}`;
    const late = `${node} does not report its cluster status: run rabbitmqctl cluster_status`;
    const concerns: Concern[] = [
      ...concernsOf(view, this.expectation(), this.#viewBefore),
      ...(this.#canaryProblem === null
        ? []
        : [
            {
              ...(isAlarmed ? { word: 'blocked', text: null } : { word: 'canary fails', text: canary }),
              stopsWrites: true as const,
            },
          ]),
      ...(this.#failure === null ? [] : [{ word: null, text: late }]),
      ...(this.#settingProblem === null ? [] : [{ word: null, text: this.#settingProblem }]),
    ];
    const refusal = hasAlarm(view, node, 'memory')
      ? 'memory-full'
      : hasAlarm(view, node, 'disk')
        ? 'cannot-save'
        : null;
    const details = { node, cluster, version, queue_leaders: leadersOn(view, node) };
    return { ...healthyReport(node, null), refusal, concerns, details };
  }

  /** A node that has deliberately stopped serving still listens on its distribution port. */
  async #whyRefused(timeoutMs: number): Promise<NoReport> {
    const { timers, settings, nodes } = this.#cluster;
    if ((await portState({ ...this.#endpoint, port: settings.distribution_port }, timeoutMs, timers)) !== 'open')
      return { kind: 'refused' };
    if ((await portState(this.#endpoint, timeoutMs, timers)) === 'open')
      return faulty('not-ready', 'its management port is closed: run rabbitmq-plugins enable rabbitmq_management');
    return [...nodes.values()].some(({ view }) => view !== null && hasStarted(view, this.name))
      ? MAINTENANCE
      : faulty(
          'paused',
          'it is running but not serving: it is starting, or waiting for a majority of the nodes (pause_minority)',
        );
  }
}

/** The management API does not expose `pause_minority`, so the local monitor reads the node's files if permitted. */
async function settingProblem({ overview, nodes }: ClusterView): Promise<string | null> {
  if (nodes.length < 3 || !overview.rabbitmq_version.startsWith('3.')) return null;
  const files = nodes.find(({ name }) => name === overview.node)?.config_files ?? [];
  const texts = await Promise.all(
    files.filter((file) => /\.conf(?:ig)?$/.test(file)).map((file) => readFile(file, 'utf8').catch(() => null)),
  );
  if (texts.length === 0 || texts.some((text) => text === null || /^[^#%\n]*pause_minority/m.test(text))) return null;
  return `${overview.node} would keep serving in a minority partition. Set cluster_partition_handling = pause_minority in its rabbitmq.conf`;
}
