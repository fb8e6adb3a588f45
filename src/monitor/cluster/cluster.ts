// The cluster's own instance of the voting core. Its voters are the hosts, and its group state holds the cluster
// configuration. No group ever waits for it.

import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  foundingLevel,
  votersOf,
  type Change,
  type GroupSnapshot,
  type GroupState,
  type Input,
  type MonitorId,
  type Outcome,
} from '../../../sentinel/index.js';
import { clusterConfig } from '../../config/cluster/core-config.js';
import { DEFAULT_POLICY, type AccessPolicy } from '../../config/cluster/access.js';
import { mergeFile } from '../../config/cluster/applied-files.js';
import { sharedPartOf } from '../../config/file/document.js';
import {
  decodeRevision,
  encodeRevision,
  nextRevision,
  revisionOfFile,
  type Revision,
} from '../../config/cluster/revision.js';
import type { HostFile } from '../../config/load.js';
import type { Log } from '../../platform/log.js';
import { pause, pollUntil, type Cancel } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import { LEVELS } from '../../platform/version.js';
import { CoreLoop, type CoreLoopOptions } from '../core/core-loop.js';
import type { Requests } from '../core/pending-requests.js';

export interface ClusterOptions extends Omit<CoreLoopOptions, 'config' | 'emitEvent'> {
  /** This host's file, as last loaded. */
  readonly file: () => HostFile;
  readonly requests: Requests;
  /** Called when the revision or the hosts have changed. */
  readonly onChange: () => void;
  readonly random: () => number;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'debug' | 'error'>;
}

/** Each host waits this much longer than the one before it to propose the first revision. */
const FOUNDING_STEP_MS = 200;

/** Outcomes that mean that another monitor was leading at the same moment. */
const CONTENDED: ReadonlySet<Outcome['kind']> = new Set<Outcome['kind']>([
  'changeEnding',
  'failoverUnderway',
  'otherRequest',
  'otherChangeFinished',
  'otherLeader',
  'notElected',
  'majorityLost',
]);
const RETRY_MS = { every: 100, for: 5000 };

export class Cluster {
  readonly #options: ClusterOptions;
  readonly #core: CoreLoop;
  #seen: GroupState | null = null;
  #stored: Revision | null = null;
  /** Revision 0. Each load of the file yields new `groups`. */
  #ofFile: { readonly groups: unknown; readonly revision: Revision } | null = null;
  #cancelFounding: Cancel = () => undefined;
  #isClosed = false;

  constructor(options: ClusterOptions) {
    this.#options = options;
    const emitEvent: CoreLoopOptions['emitEvent'] = ({ kind }) => options.log.debug({ kind }, 'cluster event');
    this.#core = new CoreLoop(
      { ...options, config: this.#coreConfig(), emitEvent },
      { afterSteps: () => void (this.#notice() && options.onChange()), perform: () => undefined },
    );
    this.#notice();
  }

  start(): void {
    this.#core.start();
    this.#planFounding();
  }

  feed(input: Input): void {
    this.#core.feed(input);
  }

  /** Until the cluster has formed, its hosts are those in the file. */
  noteFile(): void {
    this.feed({ kind: 'reconfigured', config: this.#coreConfig() });
  }

  /** The latest revision that this host knows to be in force. */
  revision(): Revision {
    if (this.#stored !== null) return this.#stored;
    const { data, config } = this.#options.file();
    if (this.#ofFile?.groups !== config.groups)
      this.#ofFile = { groups: config.groups, revision: revisionOfFile(data) };
    return { ...this.#ofFile.revision, level: foundingLevel(this.#core.state) };
  }

  /** The feature level in force; null until this host has a revision. */
  level(): number | null {
    return this.#core.state.record.groupState?.value?.level ?? null;
  }

  /** The latest revision that this host would start from after a power cut. */
  durableRevision(): number {
    return this.#core.state.durable.groupState?.value?.revision ?? 0;
  }

  access(): AccessPolicy {
    return this.#stored?.access ?? DEFAULT_POLICY;
  }

  hosts(): readonly MonitorId[] {
    return votersOf(this.#core.state);
  }

  formerHosts(): readonly MonitorId[] {
    const { record, removedAtUnixMs, config } = this.#core.state;
    const recorded = record.groupState?.former.flatMap(({ monitor }) => monitor ?? []) ?? [];
    return removedAtUnixMs === null ? recorded : [...recorded, config.self];
  }

  snapshot(): GroupSnapshot {
    return this.#core.snapshot();
  }

  /** Waits briefly if the cluster is about to form or to store its first revision. Its groups can be healthy before. */
  async awaitFounding(): Promise<void> {
    await pollUntil(this.#options.timers, () => !this.#isFounding(), {
      timeoutMs: RETRY_MS.for,
      everyMs: RETRY_MS.every,
    });
  }

  /** Retries while other changes are in progress. Never rejects. */
  async request(change: Change): Promise<Outcome> {
    const { requests, timers, random } = this.#options;
    const untilMs = timers.nowMs() + RETRY_MS.for;
    let wasWritten = false;
    for (;;) {
      const outcome = await requests.ask((id) => this.feed({ kind: 'requested', id, change }));
      wasWritten ||= outcome.kind === 'majorityLost';
      const isOver = !CONTENDED.has(outcome.kind) || timers.nowMs() >= untilMs || this.#isClosed;
      // A later leader may still complete what an earlier attempt wrote.
      if (isOver)
        return wasWritten && ['noQuorum', ...CONTENDED].includes(outcome.kind) ? { kind: 'majorityLost' } : outcome;
      await pause(timers, RETRY_MS.every * (0.5 + random()));
    }
  }

  /** Throws AppError E_CONFIG if the revision is too large. */
  async store(revision: Revision): Promise<Outcome> {
    const outcome = await this.request({ kind: 'store', value: encodeRevision(revision) });
    const own = revision.history.at(-1);
    // Another leader may have completed it.
    const isStored = this.#stored?.history.some((entry) => isDeepStrictEqual(entry, own)) === true;
    return isStored ? { kind: 'stored', revision: revision.number } : outcome;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelFounding();
    return this.#core.stop();
  }

  #coreConfig(): CoreLoopOptions['config'] {
    const { monitor, peers } = this.#options.file().config;
    return clusterConfig({ self: monitor, voters: [monitor, ...peers], levels: LEVELS });
  }

  /** Whether the revision or the hosts have changed since the last call. */
  #notice(): boolean {
    const [before, { groupState }] = [this.#seen, this.#core.state.record];
    if (groupState === before || groupState === null) return false;
    this.#seen = groupState;
    const configuration = groupState.value;
    if (configuration === undefined || isDeepStrictEqual(configuration, before?.value))
      return !isDeepStrictEqual([groupState.voters, groupState.next], [before?.voters, before?.next]);
    const decoded = decodeRevision(configuration);
    if (decoded === null)
      this.#options.log.error({ revision: configuration.revision }, 'malformed cluster configuration');
    this.#stored = decoded ?? this.#stored;
    return true;
  }

  #isFounding(): boolean {
    if (this.#stored !== null || this.#isClosed) return false;
    const { monitors, hasQuorum } = this.snapshot();
    if (this.#seen === null) return monitors.every(({ isLive }) => isLive);
    return hasQuorum && this.#options.file().config.groups.length > 0;
  }

  #planFounding(): void {
    if (this.#stored !== null || this.#isClosed) return;
    const place = this.hosts().toSorted().indexOf(this.#core.state.config.self);
    const delayMs = FOUNDING_STEP_MS * (1 + Math.max(0, place));
    this.#cancelFounding = this.#options.timers.after(
      delayMs,
      () => void this.#found().then(() => this.#planFounding()),
    );
  }

  /** The first file with groups that a majority stores becomes revision 1. */
  async #found(): Promise<void> {
    const { file, nowUnixMs, log } = this.#options;
    if (this.#stored !== null || this.#seen === null || file().config.groups.length === 0) return;
    const base = this.revision();
    const author = { at: isoTime(nowUnixMs()), by: file().config.name, reason: `created from ${file().path}` };
    const founding = { name: basename(file().path), document: sharedPartOf(file().written), isPruning: false };
    const { origins } = mergeFile({ groups: [] }, base.origins, founding);
    await this.store(nextRevision(base, { document: base.document, origins }, author)).catch((err: unknown) => {
      this.#isClosed = true;
      log.error({ err }, 'cannot create the cluster configuration: each host keeps using its own file');
    });
  }
}
