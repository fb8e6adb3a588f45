// The cluster's own instance of the voting core. Its voters are the hosts, and its group state holds the cluster
// configuration and the operations. No group ever waits for it.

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
import { packRegister, unpackRegister, type Register } from '../../config/cluster/register.js';
import {
  decodeRevision,
  encodeRevision,
  nextRevision,
  revisionOfFile,
  type Revision,
} from '../../config/cluster/revision.js';
import type { HostFile } from '../../config/load.js';
import { AppError } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { createMutex } from '../../platform/mutex.js';
import { pause, pollUntil, type Cancel } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import { LEVELS } from '../../platform/version.js';
import { answerOf, textOf } from '../../texts/refusals.js';
import { CoreLoop, type CoreLoopOptions } from '../core/core-loop.js';
import type { Requests } from '../core/pending-requests.js';

export interface ClusterOptions extends Omit<CoreLoopOptions, 'config' | 'emitEvent'> {
  /** This host's file, as last loaded. */
  readonly file: () => HostFile;
  readonly requests: Requests;
  /** Called when the revision or the hosts have changed. */
  readonly onChange: () => void;
  /** Called when the operations have changed. */
  readonly onOperations: () => void;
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
/** A proposal may have been written, which a later leader would complete. */
export const UNDECIDED: readonly Outcome['kind'][] = [
  'majorityLost',
  'late',
  'paused',
  'unanswered',
  'coordinatorTimeout',
  'coordinatorLost',
];
const RETRY_MS = { every: 100, for: 5000 };

export class Cluster {
  readonly #options: ClusterOptions;
  readonly #core: CoreLoop;
  #seen: GroupState | null = null;
  readonly #inOrder = createMutex();
  /** Null until anything has been stored. */
  #register: Register | null = null;
  #stored: Revision | null = null;
  /** The version of the register that this host has on disk, and the revision in it. */
  #durable = { version: 0, revision: 0 };
  /** Revision 0. Each load of the file yields new `groups`. */
  #ofFile: { readonly groups: unknown; readonly revision: Revision } | null = null;
  #cancelFounding: Cancel = () => undefined;
  #isClosed = false;

  constructor(options: ClusterOptions) {
    this.#options = options;
    const emitEvent: CoreLoopOptions['emitEvent'] = ({ kind }) => options.log.debug({ kind }, 'cluster event');
    this.#core = new CoreLoop(
      { ...options, config: this.#coreConfig(), emitEvent },
      { afterSteps: () => this.#afterSteps(), perform: () => undefined },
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
    const value = this.#core.state.durable.groupState?.value;
    if (value !== undefined && value.revision !== this.#durable.version)
      this.#durable = { version: value.revision, revision: unpackRegister(value).configuration.revision };
    return this.#durable.revision;
  }

  /** The records of the operations, as `storeOperations` was given them; empty if there have been none. */
  operations(): string {
    return this.#register?.operations ?? '';
  }

  /** That of the latest write to the register or the hosts. */
  epoch(): number {
    return this.#seen?.epoch ?? 0;
  }

  access(): AccessPolicy {
    return this.#stored?.access ?? DEFAULT_POLICY;
  }

  hosts(): readonly MonitorId[] {
    return votersOf(this.#core.state);
  }

  formerHosts(): readonly MonitorId[] {
    const { removedAtUnixMs, config } = this.#core.state;
    const recorded = this.removals().flatMap(({ monitor }) => monitor ?? []);
    return removedAtUnixMs === null ? recorded : [...recorded, config.self];
  }

  /** Of the hosts that have not returned, oldest first. */
  removals(): GroupState['former'] {
    return this.#core.state.record.groupState?.former ?? [];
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
    const configuration = encodeRevision(revision);
    const outcome = await this.#write((current) =>
      current.configuration.revision + 1 === revision.number ? { ...current, configuration } : null,
    );
    const own = revision.history.at(-1);
    // Another leader may have completed it.
    const isStored = this.#stored?.history.some((entry) => isDeepStrictEqual(entry, own)) === true;
    return isStored
      ? { kind: 'stored', revision: revision.number }
      : (outcome ?? { kind: 'revisionConflict', revision: this.revision().number });
  }

  /**
   * Stores the text that `change` returns, unless that is null. `change` is called again whenever another write comes first.
   * @throws AppError E_TIMEOUT if the outcome is unknown, or another code if nothing was stored
   */
  async storeOperations(change: () => string | null): Promise<void> {
    const outcome = await this.#write((current) => {
      const operations = change();
      return operations === null ? null : { ...current, operations };
    });
    if (outcome === null) return;
    if (!UNDECIDED.includes(outcome.kind)) return void textOf(answerOf(outcome));
    throw new AppError('E_TIMEOUT', 'the majority was lost while the operation was being stored', {
      hint: 'When the majority is back, see: ts operation list',
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelFounding();
    return this.#core.stop();
  }

  /** A compare-and-set of the register. Null if `change` has returned null. */
  #write(change: (current: Register) => Register | null): Promise<Outcome | null> {
    const { timers } = this.#options;
    const versionOf = (): number => this.#core.state.record.groupState?.value?.revision ?? 0;
    return this.#inOrder(async () => {
      for (const untilMs = timers.nowMs() + RETRY_MS.for; ; ) {
        const empty = { configuration: { revision: 0, level: this.revision().level, text: '' }, operations: '' };
        const [version, next] = [versionOf(), change(this.#register ?? empty)];
        if (next === null) return null;
        const outcome = await this.request({ kind: 'store', value: packRegister(version + 1, next) });
        if (outcome.kind !== 'revisionConflict' && outcome.kind !== 'stored') return outcome;
        await pollUntil(timers, () => versionOf() > version, { timeoutMs: RETRY_MS.for, everyMs: 5 });
        if (outcome.kind === 'stored') return outcome;
        // The write that came first may be this one, completed by another leader.
        if (timers.nowMs() >= untilMs || this.#isClosed) return { kind: 'late' };
      }
    });
  }

  #afterSteps(): void {
    const operations = this.operations();
    if (this.#notice()) this.#options.onChange();
    if (this.operations() !== operations) this.#options.onOperations();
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
    const [{ value }, earlier] = [groupState, this.#register?.configuration];
    if (value !== undefined && !isDeepStrictEqual(value, before?.value)) this.#register = unpackRegister(value);
    const configuration = this.#register?.configuration;
    if (configuration === undefined || configuration.revision === 0 || isDeepStrictEqual(configuration, earlier))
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
