// Saves the diverged writes of a former master before it is resynchronised.

import type { ActionResult, Fork, Position, ServerId } from '../../../../sentinel/index.js';
import type { CopyRequest, CopyResult } from '../../contract/diverged-writes.js';
import { parseInfo, parseWhole, type InfoFields } from '../connection/info.js';
import { reportOf } from '../session/report.js';
import {
  CopyFailure,
  openReplicationSocket,
  transferRdb,
  type ReplicationSocket,
  type ReplicationSocketOptions,
} from './replication-socket.js';
import { isUnchangedSince, talliesUpTo, type Tally } from '../session/tallies.js';
import { Deletions, type Span } from './housekeeping.js';
import { WriteCounter } from './write-counter.js';
import { promote } from '../actions/promote.js';
import { settingOf, textOf } from '../connection/reply.js';
import { query, requestFullSync } from './request-full-sync.js';
import type { RedisPeer, Session, SessionOptions } from '../session/session.js';
import { copyAppendOnly } from './append-only.js';
import { listenerOf } from '../../../platform/endpoint/resolver.js';

export interface SyncContext extends ReplicationSocketOptions {
  /** Turns a disconnected replica, which refuses PSYNC, into a fenced master. */
  readonly detach: () => Promise<ActionResult>;
  /** Sends PSYNC for a snapshot, and returns the reply. */
  readonly requestFullSync: (socket: ReplicationSocket) => Promise<string>;
  /** The progress of the RDB snapshot; null if not reported. */
  readonly readPercent: () => Promise<number | null>;
}

export interface CopyContext extends SyncContext {
  readonly request: CopyRequest;
  /** What the probes have read. */
  readonly tallies: readonly Tally[];
  /** Copies the end of the append-only file; resolves with a remark when that fails. */
  readonly copyAppendOnly: () => Promise<string | null>;
}

const PROGRESS_INTERVAL_MS = 1000;

/**
 * Copies over the replication protocol (docs/internals/adr/0017-diverged-writes.md): only the stream after the fork if
 * the backlog still has it, otherwise the whole dataset. Throws errors from the output files.
 */
export async function copyDivergedWrites(context: CopyContext): Promise<CopyResult> {
  const sockets: ReplicationSocket[] = [];
  const connect = async (): Promise<ReplicationSocket> => {
    const socket = await openReplicationSocket(context);
    sockets.push(socket);
    return socket;
  };
  try {
    return await copy(context, connect);
  } catch (error) {
    if (error instanceof CopyFailure) return { kind: 'failed', reason: error.message };
    throw error;
  } finally {
    for (const socket of sockets) socket.close();
  }
}

type Connect = () => Promise<ReplicationSocket>;

async function copy(context: CopyContext, connect: Connect): Promise<CopyResult> {
  const { request } = context;
  const first = await connect();
  const info = parseInfo(await first.sendForText('INFO', 'all'));
  const position = positionIn(info);
  const fork = position === null ? null : request.forkOf(position);
  if (fork?.bytes === 0) return { kind: 'nothing', why: 'the master has all its data', position };
  if (isEmpty(info)) return { kind: 'nothing', why: 'it holds no keys', position };
  const tallies = talliesUpTo(info, context.tallies);
  const nothing = { kind: 'nothing', why: 'nothing was written after the fork', position } as const;
  if (fork !== null && isUnchangedSince(fork.offset, tallies)) return nothing;
  if (position !== null && fork !== null && hasStream(info, fork)) {
    // The ID of the server's current lineage also covers older writes. The server knows only one older ID.
    const stream = { ...fork, lineage: position.lineage };
    const reachable = tallies.filter((tally) => hasStream(info, tally));
    const found = await scanStream(context, first, stream, reachable);
    if (found?.writes === 0) return nothing;
    if (found !== null) {
      const bytes = await copyStream(context, await connect(), stream, found.skipped);
      return {
        kind: 'copied',
        found: { position, fork: { ...fork, bytes }, writes: found.writes, remarks: found.remarks },
      };
    }
  }
  // While it waits for a full sync, the master can serve no other replica, and the copy may take long or fail.
  if (info.get('master_link_status') === 'down') await detach(context);
  if (!request.mayCopyAll) return { kind: 'large', isUnderway: isBeingCopied(info) };
  const refusal = await request.admit(dataBytes(info));
  if (refusal !== null) return { kind: 'failed', reason: refusal };
  await copyData(context, await connect(), request);
  const remark = await context.copyAppendOnly();
  return { kind: 'copied', found: { position, fork, writes: null, remarks: remark === null ? [] : [remark] } };
}

function positionIn(info: InfoFields): Position | null {
  const report = reportOf(info, { instance: '', priority: 0 });
  if (report.kind === 'failure') throw new CopyFailure(report.why);
  return report.position;
}

function isEmpty(info: InfoFields): boolean {
  return ![...info.keys()].some((name) => /^db\d+$/.test(name));
}

/** An RDB file is hardly ever larger than the data in memory. */
function dataBytes(info: InfoFields): number {
  return parseWhole(info.get('used_memory_dataset')) ?? parseWhole(info.get('used_memory')) ?? 0;
}

/** Whether the backlog still reaches that offset. If not, PSYNC would start a full sync. */
function hasStream(info: InfoFields, { offset }: Pick<Fork, 'offset'>): boolean {
  const first = parseWhole(info.get('repl_backlog_first_byte_offset'));
  return info.get('repl_backlog_active') === '1' && first !== null && first <= offset + 1;
}

/** Whether a full sync to a non-replica is in progress. Such clients announce no port. */
function isBeingCopied(info: InfoFields): boolean {
  const clients = [...info].filter(([name]) => /^slave\d+$/.test(name)).map(([, text]) => text);
  return clients.some((text) => /,port=0,state=(?:wait_bgsave|send_bulk)/.test(text));
}

/** Requests the stream after the fork, or a full sync if `fork` is null. */
async function requestSync(
  context: SyncContext,
  socket: ReplicationSocket,
  fork: Omit<Fork, 'bytes'> | null,
): Promise<void> {
  // A server without these capabilities sends a length-prefixed snapshot, which also works.
  await socket.send('REPLCONF', 'capa', 'eof', 'capa', 'psync2');
  const send = (): Promise<string> =>
    fork === null ? context.requestFullSync(socket) : socket.send('PSYNC', fork.lineage, String(fork.offset + 1));
  let reply = await send();
  if (reply.startsWith('-NOMASTERLINK')) {
    await detach(context);
    reply = await send();
  }
  if (!reply.startsWith(fork === null ? '+FULLRESYNC' : '+CONTINUE')) {
    throw new CopyFailure(`answered PSYNC with "${reply.slice(0, 200)}"`);
  }
}

async function detach(context: SyncContext): Promise<void> {
  const detached = await context.detach();
  if (!detached.isDone) throw new CopyFailure(detached.reason);
}

interface Scan {
  /** Those of clients, after the fork. */
  readonly writes: number;
  /** The server's own deletions. */
  readonly skipped: readonly Span[];
  readonly remarks: readonly string[];
}

const MIXED = 'some DEL or UNLINK commands may be expirations or evictions: clients deleted keys at the same time';

/** Reads the stream from the last tally before the fork. Null if it is malformed. */
async function scanStream(
  context: CopyContext,
  socket: ReplicationSocket,
  fork: Fork,
  tallies: readonly Tally[],
): Promise<Scan | null> {
  const start = tallies.findLast(({ offset }) => offset <= fork.offset)?.offset ?? fork.offset;
  const deletions = new Deletions(
    tallies.filter(({ offset }) => offset >= start),
    fork.offset,
  );
  const counter = new WriteCounter(start, (span) => deletions.add(span));
  await requestSync(context, socket, { lineage: fork.lineage, offset: start });
  await readBytes(socket, fork.offset - start, (bytes) => counter.feed(bytes));
  const before = counter.count();
  await readBytes(socket, fork.bytes, (bytes) => counter.feed(bytes));
  socket.close();
  const [all, own] = [counter.count(), deletions.own()];
  if (before === null || all === null) return null;
  return { writes: all - before - own.count, skipped: own.spans, remarks: own.hasMore ? [MIXED] : [] };
}

/** Copies the commands after the fork, and returns the size of the copy. */
async function copyStream(
  context: CopyContext,
  socket: ReplicationSocket,
  fork: Fork,
  skipped: readonly Span[],
): Promise<number> {
  await requestSync(context, socket, fork);
  const sink = await context.request.open('stream.resp');
  const last = fork.offset + fork.bytes;
  let [at, size] = [fork.offset, 0];
  for (const { start, end } of [...skipped, { start: last, end: last }]) {
    await readBytes(socket, start - at, (bytes) => sink.write(bytes));
    await readBytes(socket, end - start, () => undefined);
    size += start - at;
    at = end;
  }
  await sink.close();
  return size;
}

async function readBytes(
  socket: ReplicationSocket,
  count: number,
  take: (bytes: Buffer) => Promise<void> | void,
): Promise<void> {
  for (let left = count; left > 0; ) {
    const bytes = await socket.read(left);
    await take(bytes);
    left -= bytes.length;
  }
}

/** Receives a snapshot of all data as `dump.rdb`. */
export async function copyData(
  context: SyncContext,
  socket: ReplicationSocket,
  request: Pick<CopyRequest, 'open' | 'onProgress'>,
): Promise<void> {
  const { timers, readPercent } = context;
  await requestSync(context, socket, null);
  let reportedAtMs = timers.nowMs();
  const sink = await request.open('dump.rdb');
  await transferRdb(socket, sink, async (done, total) => {
    if (timers.nowMs() - reportedAtMs < PROGRESS_INTERVAL_MS) return;
    reportedAtMs = timers.nowMs();
    request.onProgress(total === null ? await readPercent() : Math.floor((100 * done) / total));
  });
}

interface CopyOptions {
  readonly session: Session;
  readonly request: CopyRequest;
  readonly tallies: readonly Tally[];
  readonly server: ServerId;
  readonly options: SessionOptions;
}

const DETACH_TIMEOUT_MS = 5000;

export function copyContextOf({ session, request, tallies, server, options }: CopyOptions): CopyContext {
  return {
    ...syncContextOf(session, options),
    request,
    tallies,
    copyAppendOnly: async () =>
      copyAppendOnly({
        server: listenerOf(server, options.address.resolver?.self),
        appendonly: await query(session, readAppendOnly),
        request,
        timers: options.timers,
      }),
  };
}

/** Control commands use the regular session, while the data arrives on a separate connection. */
export function syncContextOf(session: Session, { address, auth, tls, renamed, timers }: SessionOptions): SyncContext {
  return {
    address,
    auth,
    tls,
    renamed,
    timers,
    detach: () =>
      session.run({
        kind: 'action',
        timeoutMs: DETACH_TIMEOUT_MS,
        task: (peer) => promote(peer, { withholdsFullSyncs: true }),
        otherwise: ({ why }) => ({ isDone: false, reason: why }),
      }),
    requestFullSync: (socket) => requestFullSync(session, socket, timers),
    readPercent: () => query(session, readSavedPercent),
  };
}

async function readAppendOnly({ link }: RedisPeer): Promise<string | null> {
  return settingOf(await link.call('CONFIG', 'GET', 'appendonly'));
}

/** These fields are set only during a save. */
async function readSavedPercent({ link }: RedisPeer): Promise<number | null> {
  const info = parseInfo(textOf(await link.call('INFO', 'persistence')));
  const done = parseWhole(info.get('current_save_keys_processed'));
  const total = parseWhole(info.get('current_save_keys_total'));
  return done === null || total === null || total === 0 ? null : Math.min(100, Math.floor((100 * done) / total));
}
