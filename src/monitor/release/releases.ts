// This host's part in releasing the servers of removed groups (docs/internals/adr/0087-release.md). It records each
// removal in releases.json, tells the other hosts, and retries until its servers are released, also after a restart.

import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { CLUSTER, hostOf, serverId, type GroupState, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import type { HostFinding } from '../../api/config.js';
import { isWatched } from '../../config/checks/watched-checks.js';
import { serversIn, type Named } from '../../config/file/document.js';
import { earlierDocuments, groupKey, groupNameOf, type Revision } from '../../config/cluster/revision.js';
import type { ReleaseResult } from '../../engines/contract/engine.js';
import { likelyEngine } from '../../engines/registry.js';
import type { PeerChannel, Reports } from '../../net/peers/channel.js';
import { errorCode, errorMessage } from '../../platform/errors.js';
import { DurableFile } from '../../platform/files/durable-file.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import type { Log } from '../../platform/log.js';
import { createMutex } from '../../platform/mutex.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import {
  finalStateOf,
  lastStateOf,
  releaseRecordSchema,
  type ReleaseRecord,
  type ReleaseReport,
} from './release-record.js';

export interface ReleasesOptions {
  readonly self: MonitorId;
  readonly file: string;
  readonly fs: FileSystem;
  readonly hosts: () => readonly MonitorId[];
  /** The latest revision that is on this host's disk. */
  readonly durableRevision: () => number;
  readonly groupStateOf: (key: string) => GroupState | null;
  /** Called when the state of these groups is no longer needed. */
  readonly onRecorded: (keys: readonly string[]) => void;
  /** `master` is the group's last one; null if that is unknown. */
  readonly release: (entry: Named, server: ServerId, master: ServerId | null) => Promise<ReleaseResult>;
  readonly channel: PeerChannel;
  /** Called when `findings` has changed. */
  readonly onFindings: () => void;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

/** How long a group's failovers stay paused on a host that has missed its removal, and its release is retried. */
export const RELEASE_PERIOD_MS = 7 * 86_400_000;

/** The delay doubles after each attempt that leaves work. */
const RETRY_MS = { min: 50, max: 5000 };
const MAX_PROBLEM_LENGTH = 600;

const reportSchema = z.object({ revision: z.int(), records: z.array(releaseRecordSchema) });
const fileSchema = z.array(z.object({ entry: z.looseObject({ name: z.string() }), record: releaseRecordSchema }));

export interface ReleasedServer {
  readonly server: ServerId;
  readonly isReleased: boolean;
  /** Why it is not released, or what remains for the operator; null if there is nothing to say. */
  readonly problem: string | null;
}

interface Release {
  /** The group's shared settings. */
  readonly entry: Named;
  readonly record: ReleaseRecord;
  /** Whether the record is on disk. Nothing is released or reported before that. */
  isRecorded: boolean;
}

export class Releases {
  readonly #options: ReleasesOptions;
  readonly #inOrder = createMutex();
  readonly #reports: Reports<ReleaseReport>;
  #releases: Release[];
  /** What the file says. */
  #saved: string;
  /** The revision whose removed groups have stopped here; null while one is being applied. */
  #applied: number | null = null;
  #retryMs = RETRY_MS.min;
  #cancelRetry: Cancel = () => undefined;

  constructor(options: ReleasesOptions) {
    this.#options = options;
    this.#releases = readReleases(options);
    this.#saved = this.#text();
    this.#reports = options.channel.reports<ReleaseReport>('release', reportSchema);
    this.#reports.listen((host) => void (host === options.self || this.#wake()));
  }

  /**
   * Call before `revision` is applied, with the keys of the groups that this host runs or has a state for. A release is
   * cancelled if a led group has taken over its name or one of its servers.
   */
  prepare(revision: Revision, previous: Revision, keys: readonly string[]): Promise<void> {
    return this.#inOrder(async () => {
      this.#applied = null;
      const { groups } = revision.document;
      const known = new Set([...groups.map(({ name }) => groupKey(revision, name)), ...this.#releases.map(keyOf)]);
      const removed =
        revision.number === 0 ? [] : [...new Set(keys)].filter((key) => key !== CLUSTER && !known.has(key));
      const led = groups.filter((group) => !isWatched(group, []));
      const [names, servers] = [new Set(led.map(({ name }) => name)), new Set(led.flatMap(serversIn))];
      const isTakenOver = ({ entry }: Release): boolean =>
        names.has(entry.name) || serversIn(entry).some((server) => servers.has(server));
      const entries = removed.length === 0 ? undefined : latestLedEntries(revision, previous);
      const begun = removed.flatMap((key) => this.#begin(key, entries?.get(groupNameOf(key)), revision) ?? []);
      this.#releases = [...this.#releases, ...begun].filter((release) => !isTakenOver(release));
    });
  }

  /** Call when the revision has been applied, so that its removed groups have stopped. */
  start(revision: number): void {
    this.#applied = revision;
    this.#wake();
  }

  hasApplied(revision: number): boolean {
    return this.#applied !== null && this.#applied >= revision;
  }

  /** Whether the group's state must be kept, because its removal is not on disk yet. */
  needs(key: string): boolean {
    return this.#releases.some((release) => keyOf(release) === key && !release.isRecorded);
  }

  /** The servers that this host has yet to release, by group. Their fences must stay in place. */
  unreleased(): ReadonlyMap<string, readonly ServerId[]> {
    return new Map(this.#releases.map(({ entry, record }) => [entry.name, openIn(record).map(({ server }) => server)]));
  }

  /** The progress of all hosts, by group. */
  progress(): ReadonlyMap<string, readonly ReleasedServer[]> {
    const reported = [...this.#reports.byHost().values()].flatMap(({ records }) => records);
    const describe = (own: ReleaseRecord): readonly ReleasedServer[] => {
      // This host may have missed a change of the members.
      const records = [own, ...reported.filter(({ key }) => key === own.key)];
      return [...new Set(records.flatMap(({ servers }) => servers))].map((server) => {
        const results = records.slice(1).flatMap(({ results }) => results.filter((each) => each.server === server));
        const found = results.find(({ isReleased }) => isReleased) ?? results[0];
        return { server, isReleased: found?.isReleased ?? false, problem: found?.problem ?? null };
      });
    };
    return new Map(this.#releases.map(({ entry, record }) => [entry.name, describe(record)]));
  }

  findings(): readonly HostFinding[] {
    return this.#releases.flatMap(({ entry, record }) =>
      openIn(record).flatMap(({ problem }) =>
        problem === null ? [] : { kind: 'release-unfinished', text: `${entry.name} is not released yet: ${problem}` },
      ),
    );
  }

  close(): Promise<void> {
    this.#applied = null;
    this.#cancelRetry();
    return this.#inOrder(() => Promise.resolve());
  }

  /** Null unless the cluster has led this group, and has prepared its servers. */
  #begin(key: string, entry: Named | undefined, revision: Revision): Release | null {
    const { self, hosts, groupStateOf, nowUnixMs } = this.#options;
    if (entry === undefined || !('releaseEffects' in likelyEngine(entry['engine']))) return null;
    const hasMonitor = (server: ServerId): boolean => hosts().some((host) => hostOf(host) === hostOf(server));
    const all = groupStateOf(key)?.order ?? serversIn(entry).map(serverId);
    // Only a local monitor changes the servers of a group that has not formed, or of one that needs an agent.
    const isRemotelyLed = groupStateOf(key) !== null && isActedOnAnywhere(entry);
    const servers = all.filter((server) => isRemotelyLed || hasMonitor(server));
    const results = servers
      .filter((server) => hostOf(server) === hostOf(self) || !hasMonitor(server))
      .map((server) => ({ server, isReleased: false, problem: null }));
    const untilUnixMs = nowUnixMs() + RELEASE_PERIOD_MS;
    const record = { key, revision: revision.number, untilUnixMs, servers, last: null, results };
    return { entry: { ...entry, servers: all }, record, isRecorded: false };
  }

  #wake(): void {
    this.#retryMs = RETRY_MS.min;
    this.#plan(0);
  }

  #plan(delayMs: number): void {
    this.#cancelRetry();
    if (this.#applied === null) return;
    this.#cancelRetry = this.#options.timers.after(delayMs, () => void this.#inOrder(() => this.#work()));
  }

  /** Never rejects. */
  async #work(): Promise<void> {
    const { durableRevision, nowUnixMs, onFindings } = this.#options;
    const [revision, findings] = [this.#applied, this.findings()];
    if (revision === null) return;
    this.#releases = this.#releases.filter(({ record }) => nowUnixMs() < record.untilUnixMs);
    // After a power cut this host would otherwise run the group again, and fence a released server.
    let isRecorded = durableRevision() >= revision && (await this.#record(revision));
    if (isRecorded) {
      await Promise.all(this.#releases.map((release) => this.#attempt(release)));
      isRecorded = await this.#record(revision);
    }
    if (!isDeepStrictEqual(findings, this.findings())) onFindings();
    if (isRecorded && this.#releases.every(({ record }) => openIn(record).length === 0)) return;
    this.#plan(this.#retryMs);
    this.#retryMs = Math.min(RETRY_MS.max, 2 * this.#retryMs);
  }

  /** Saves the records, and reports them. False if the disk has failed. */
  async #record(revision: number): Promise<boolean> {
    const { file, fs, groupStateOf, onRecorded } = this.#options;
    const fresh = this.#releases.filter(({ isRecorded }) => !isRecorded);
    for (const { record } of fresh) record.last = lastStateOf(groupStateOf(record.key));
    const text = this.#text();
    try {
      if (text !== this.#saved) await new DurableFile({ fs, file }).replace(text);
    } catch (error) {
      for (const result of fresh.flatMap(({ record }) => record.results)) result.problem = errorMessage(error);
      return false;
    }
    this.#saved = text;
    for (const release of fresh) release.isRecorded = true;
    if (fresh.length > 0) onRecorded(fresh.map(keyOf));
    this.#reports.publish({ revision, records: structuredClone(this.#releases.map(({ record }) => record)) });
    return true;
  }

  async #attempt({ entry, record }: Release): Promise<void> {
    const { hosts, release, log } = this.#options;
    const final = finalStateOf(record, this.#reports.byHost(), hosts());
    for (const result of openIn(record)) {
      const { server } = result;
      if (final === null) {
        if (this.#retryMs === RETRY_MS.max) result.problem = `${server} ${AWAITS_MAJORITY}`;
        continue;
      }
      const outcome = await release(entry, server, final.master).catch(
        (error: unknown) => ({ isDone: false, reason: `${server}: ${errorMessage(error)}` }) as const,
      );
      const problem = (outcome.isDone ? outcome.warning : outcome.reason)?.slice(0, MAX_PROBLEM_LENGTH) ?? null;
      if (outcome.isDone) log.info({ group: entry.name, server, warning: problem }, 'server released');
      else if (problem !== result.problem)
        log.warn({ group: entry.name, server, reason: problem }, 'cannot release the server');
      Object.assign(result, { isReleased: outcome.isDone, problem });
    }
  }

  #text(): string {
    return `${JSON.stringify(this.#releases.map(({ entry, record }) => ({ entry, record })))}\n`;
  }
}

const AWAITS_MAJORITY = 'waits until a majority of the monitors has stopped the group: start those that are down';

/** By name, as far as the history reaches. */
function latestLedEntries(revision: Revision, previous: Revision): ReadonlyMap<string, Named> {
  const documents = [...(previous.number > 0 ? [previous.document] : []), ...earlierDocuments(revision).values()];
  const entries = new Map<string, Named>();
  for (const group of documents.flatMap(({ groups }) => groups))
    if (!entries.has(group.name) && !isWatched(group, [])) entries.set(group.name, group);
  return entries;
}

function keyOf({ record }: Release): string {
  return record.key;
}

function openIn({ results }: ReleaseRecord): ReleaseRecord['results'] {
  return results.filter(({ isReleased }) => !isReleased);
}

function isActedOnAnywhere(entry: Named): boolean {
  const kind = likelyEngine(entry['engine']);
  return kind.elects === 'monitors' && kind.actsFrom === 'anywhere';
}

function readReleases({ file, log }: ReleasesOptions): Release[] {
  try {
    return fileSchema.parse(JSON.parse(readFileSync(file, 'utf8'))).map((each) => ({ ...each, isRecorded: true }));
  } catch (err) {
    if (errorCode(err) !== 'ENOENT') log.warn({ file, err }, 'cannot read the unfinished releases');
    return [];
  }
}
