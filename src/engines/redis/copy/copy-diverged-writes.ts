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
import { WriteCounter } from './write-counter.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { promote } from '../actions/promote.js';
import { settingOf, textOf } from '../connection/reply.js';
import { ALLOW_COPIES, isWithholding, WITHHOLD_COPIES } from '../session/full-sync.js';
import type { RedisPeer, Session, SessionOptions } from '../session/session.js';
import { copyAppendOnly } from './append-only.js';

/** Everything that is needed to copy a server's data. */
export interface CopyMeans extends ReplicationSocketOptions {
  readonly request: CopyRequest;
  /** Turns a replica that has lost its master into a fenced master: as a replica it sends its data to nobody. */
  readonly detach: () => Promise<ActionResult>;
  /** Runs the request for a full copy, for which a server that withholds copies makes an exception. */
  readonly allowingCopy: (request: () => Promise<string>) => Promise<string>;
  /** How far the server is with its copy, in percent; null when it does not say. */
  readonly askPercent: () => Promise<number | null>;
  /** Copies the end of the append-only file; resolves with a remark when that fails. */
  readonly copyAppendOnly: () => Promise<string | null>;
}

/** Between two reports of the progress, in ms. */
const TELL_MS = 1000;

/**
 * Copies a server's data as a replica would get them (docs/internals/adr/0017-lost-histories.md). If the server still has the
 * stream after the fork, only that is copied, since nothing else would be lost. Otherwise all data are copied. Errors
 * of the order's files are thrown.
 */
export async function copyDivergedWrites(means: CopyMeans): Promise<CopyResult> {
  const sockets: ReplicationSocket[] = [];
  const connect = async (): Promise<ReplicationSocket> => {
    const socket = await openReplicationSocket(means);
    sockets.push(socket);
    return socket;
  };
  try {
    return await copy(means, connect);
  } catch (error) {
    if (error instanceof CopyFailure) return { kind: 'failed', reason: error.message };
    throw error;
  } finally {
    for (const socket of sockets) socket.close();
  }
}

type Connect = () => Promise<ReplicationSocket>;

async function copy(means: CopyMeans, connect: Connect): Promise<CopyResult> {
  const { request } = means;
  const first = await connect();
  const info = parseInfo(await first.askText('INFO'));
  const position = positionIn(info);
  const fork = position === null ? null : request.forkOf(position);
  if (fork?.bytes === 0) return { kind: 'nothing', why: 'the master has all its data', position };
  if (isEmpty(info)) return { kind: 'nothing', why: 'it holds no keys', position };
  const isEnough = position !== null && fork !== null && hasStream(info, fork);
  // The ID of the server's current lineage also covers older writes. The server knows only one older ID.
  const writes = isEnough ? await copyStream(means, first, { ...fork, lineage: position.lineage }) : null;
  if (writes === 0) return { kind: 'nothing', why: 'nothing was written after the fork', position };
  if (writes !== null) return { kind: 'copied', found: { position, fork, writes, remarks: [] } };
  if (!request.mayCopyAll) return { kind: 'large', isUnderway: isBeingCopied(info) };
  const refusal = await request.admit(dataBytes(info));
  if (refusal !== null) return { kind: 'failed', reason: refusal };
  await copyData(means, await connect());
  const remark = await means.copyAppendOnly();
  return { kind: 'copied', found: { position, fork, writes, remarks: remark === null ? [] : [remark] } };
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

/**
 * Whether the server can still send the stream after the fork. If asked for a stream that it no longer has, it would
 * start to send all data.
 */
function hasStream(info: InfoFields, { offset }: Fork): boolean {
  const first = parseWhole(info.get('repl_backlog_first_byte_offset'));
  return info.get('repl_backlog_active') === '1' && first !== null && first <= offset + 1;
}

/** Whether all data are being sent to a client that is no replica. Such a client names no port. */
function isBeingCopied(info: InfoFields): boolean {
  const clients = [...info].filter(([name]) => /^slave\d+$/.test(name)).map(([, text]) => text);
  return clients.some((text) => /,port=0,state=(?:wait_bgsave|send_bulk)/.test(text));
}

/** Asks for the stream from the fork on, or for everything. */
async function requestSync(means: CopyMeans, socket: ReplicationSocket, fork: Fork | null): Promise<void> {
  // A server that does not know these words sends its data with their length, which works as well.
  await socket.ask('REPLCONF', 'capa', 'eof', 'capa', 'psync2');
  const words = fork === null ? ['PSYNC', '?', '-1'] : ['PSYNC', fork.lineage, String(fork.offset + 1)];
  const ask = (): Promise<string> =>
    fork === null ? means.allowingCopy(() => socket.ask(...words)) : socket.ask(...words);
  let answer = await ask();
  if (answer.startsWith('-NOMASTERLINK')) {
    const detached = await means.detach();
    if (!detached.isDone) throw new CopyFailure(detached.reason);
    answer = await ask();
  }
  if (!answer.startsWith(fork === null ? '+FULLRESYNC' : '+CONTINUE')) {
    throw new CopyFailure(`answered PSYNC with "${answer.slice(0, 200)}"`);
  }
}

/** Copies the commands after the fork. Returns the number of writes; null when the stream is not understood. */
async function copyStream(means: CopyMeans, socket: ReplicationSocket, fork: Fork): Promise<number | null> {
  await requestSync(means, socket, fork);
  const counter = new WriteCounter();
  const sink = await means.request.open('stream.resp');
  for (let left = fork.bytes; left > 0; ) {
    const bytes = await socket.read(left);
    counter.feed(bytes);
    await sink.write(bytes);
    left -= bytes.length;
  }
  await sink.close();
  return counter.count();
}

async function copyData(means: CopyMeans, socket: ReplicationSocket): Promise<void> {
  const { request, timers, askPercent } = means;
  await requestSync(means, socket, null);
  let toldAtMs = timers.nowMs();
  const sink = await request.open('dump.rdb');
  await transferRdb(socket, sink, async (done, total) => {
    if (timers.nowMs() - toldAtMs < TELL_MS) return;
    toldAtMs = timers.nowMs();
    request.onProgress(total === null ? await askPercent() : Math.floor((100 * done) / total));
  });
}

interface Given {
  readonly session: Session;
  readonly request: CopyRequest;
  readonly server: ServerId;
  readonly options: Omit<SessionOptions, 'address'>;
}

const QUESTION_MS = 2000;
const DETACH_MS = 5000;

/** The questions of a copy on the server's ordinary connection, while the data come on a separate one. */
export function meansOf({ session, request, server, options: { auth, tls, timers } }: Given): CopyMeans {
  const ask = <T>(task: (peer: RedisPeer) => Promise<T | null>): Promise<T | null> =>
    session.run({ kind: 'question', timeoutMs: QUESTION_MS, task, otherwise: () => null });
  return {
    request,
    address: splitAddress(server),
    auth,
    tls,
    timers,
    detach: () =>
      session.run({
        kind: 'action',
        timeoutMs: DETACH_MS,
        task: (peer) => promote(peer, { opens: false, limits: null }),
        otherwise: ({ why }) => ({ isDone: false, reason: why }),
      }),
    allowingCopy: async (start) => {
      const isException = await ask(makeException);
      try {
        return await start();
      } finally {
        if (isException === true) await ask(({ link }) => link.call(...WITHHOLD_COPIES));
      }
    },
    askPercent: () => ask(readSavedPercent),
    copyAppendOnly: async () => copyAppendOnly({ server, appendonly: await ask(readAppendOnly), request, timers }),
  };
}

/** Replicas that wait would get the same copy, so they are disconnected first. */
async function makeException({ link }: RedisPeer): Promise<boolean> {
  if (!(await isWithholding(link))) return false;
  await Promise.all([link.call('CLIENT', 'KILL', 'TYPE', 'replica'), link.call(...ALLOW_COPIES)]);
  return true;
}

async function readAppendOnly({ link }: RedisPeer): Promise<string | null> {
  return settingOf(await link.call('CONFIG', 'GET', 'appendonly'));
}

/** Only a save that is under way has these fields. */
async function readSavedPercent({ link }: RedisPeer): Promise<number | null> {
  const info = parseInfo(textOf(await link.call('INFO', 'persistence')));
  const done = parseWhole(info.get('current_save_keys_processed'));
  const total = parseWhole(info.get('current_save_keys_total'));
  return done === null || total === null || total === 0 ? null : Math.min(100, Math.floor((100 * done) / total));
}
