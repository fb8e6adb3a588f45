// Tracks how far the master has archived, and sees a new master's inherited WAL files into the archive.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { queryServer } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { followedBy, isStreaming, type Facts } from '../../sql/facts.js';
import type { Session } from '../../sql/session.js';
import { offsetOf, segmentName } from '../../sql/timeline.js';
import {
  forgetProgress,
  hasMarker,
  markedAs,
  noteGap,
  progressOf,
  readProgress,
  removeMarker,
  saveProgress,
  setMarkers,
  type ArchiveProgress,
} from '../server/archive-status.js';
import { archiversIn, signal } from '../server/processes.js';
import type { AgentContext } from './context.js';

const statisticsSchema = z.object({ archived: z.number(), failed: z.number(), last_failed: z.nullable(z.string()) });

type Statistics = z.output<typeof statisticsSchema>;

const STATISTICS = `select json_build_object('archived', archived_count, 'failed', failed_count,
  'last_failed', last_failed_wal) from pg_stat_archiver`;

/** How often an archive that accepts other files must refuse one, before it is taken to have that file. */
const MAX_REFUSALS = 2;
/** A master rarely archives more in its last second. Beyond this, the archive may just be refusing large files. */
const MAX_DUPLICATES = 2;

export class Archiving {
  readonly #context: AgentContext;
  /** Inherited files that have failed, with the statistics from when each last entered or left the queue. */
  readonly #refusals = new Map<string, { readonly count: number; readonly at: Statistics }>();
  readonly #skipped: string[] = [];

  constructor(context: AgentContext) {
    this.#context = context;
  }

  /** Asks the master nothing while it has archived every complete segment that this server has. */
  async reconcile(facts: Facts): Promise<void> {
    const { site, sessions, writes } = this.#context;
    if (facts.archive_mode !== 'on') return forgetProgress(site);
    if (facts.is_standby) {
      this.#refusals.clear();
      this.#skipped.length = 0;
    } else await this.#superviseInherited();
    if (facts.wal_end === null) return;
    const current = segmentName(facts.wal_end.timeline, offsetOf(facts.wal_end.lsn), facts.segment_bytes);
    if (readProgress(site).file === current) return;
    const master = followedBy(facts);
    if (facts.is_standby && !isStreaming(facts)) return;
    const read = (session: Session) => progressOf(session, current);
    const progress = await (master === null ? read(sessions.slow()) : queryServer(site, master, read));
    if (progress === null) return;
    await saveProgress(site, progress);
    if (!writes.isPrimary(facts)) this.#clearQueue(progress);
  }

  /** A former master, and a server rewound from a master, still have that master's queue. */
  #clearQueue({ file }: ArchiveProgress): void {
    const { site } = this.#context;
    for (const name of [...markedAs(site, 'ready'), ...markedAs(site, 'inherited')])
      if (name < file) setMarkers(site, name, this.#hasFile(name) ? ['done'] : []);
  }

  /**
   * Many archive commands refuse a file that the archive has, and PostgreSQL would retry it for ever. An inherited file
   * that fails therefore leaves the queue until another one has been archived.
   */
  async #superviseInherited(): Promise<void> {
    const { site, sessions, writes } = this.#context;
    const inherited = markedAs(site, 'inherited');
    if (inherited.length === 0) return;
    const statistics = await sessions.slow().json(STATISTICS, statisticsSchema);
    const failed = statistics.last_failed;
    // A refusal during an outage says nothing about the file.
    if (failed !== null && !inherited.includes(failed) && hasMarker(site, failed, 'ready'))
      for (const [name, { at }] of this.#refusals) this.#refusals.set(name, { count: 0, at });
    const changed = inherited.filter((name) => this.#advance(name, statistics));
    const isWaitingForOthers = markedAs(site, 'ready').length === 0 && this.#refusals.size > 0;
    // A switch does nothing unless the segment has a record.
    if (isWaitingForOthers && writes.fencedMs() === null)
      await sessions.slow().query("select pg_create_restore_point('quorate'), pg_switch_wal()");
    else if (changed.length > 0) wakeArchiver(site);
  }

  /** Returns whether the file has entered or left the queue. */
  #advance(name: string, now: Statistics): boolean {
    const { site, log } = this.#context;
    const { count = 0, at = null } = this.#refusals.get(name) ?? {};
    if (hasMarker(site, name, 'ready')) {
      if (now.last_failed !== name || now.failed === at?.failed) return false;
      removeMarker(site, name, 'ready');
      this.#refusals.set(name, { count: count + 1, at: now });
      return true;
    }
    if (!hasMarker(site, name, 'done') && this.#hasFile(name)) {
      if (now.archived === at?.archived) return false;
      if (count < MAX_REFUSALS) {
        setMarkers(site, name, ['inherited', 'ready']);
        this.#refusals.set(name, { count, at: now });
        return true;
      }
      log.warn({ file: name }, 'archive refuses a WAL file of the former master: skipping it');
      if (this.#skipped.push(name) > MAX_DUPLICATES) noteGap(site, this.#skipped.toSorted()[0] ?? name);
    }
    setMarkers(site, name, this.#hasFile(name) ? ['done'] : []);
    this.#refusals.delete(name);
    return false;
  }

  #hasFile(name: string): boolean {
    return existsSync(join(this.#context.site.dataDir, 'pg_wal', name));
  }
}

/** It sleeps for a minute after a failure. */
function wakeArchiver({ dataDir }: Site): void {
  for (const pid of archiversIn(dataDir)) signal(pid, 'SIGUSR1');
}
