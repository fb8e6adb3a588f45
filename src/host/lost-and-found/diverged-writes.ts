// Copies the diverged writes of a former master into the store, and describes them in a manifest.

import {
  completed,
  forkOf,
  type ActionResult,
  type MonitorId,
  type Position,
  type ServerId,
} from '../../../sentinel/index.js';
import type { EngineServer } from '../../engines/contract/engine.js';
import type { CopiedWrites, CopyResult } from '../../engines/contract/diverged-writes.js';
import type { Log } from '../../platform/log.js';
import type { DivergenceDraft, LostStore } from './lost-store.js';
import type { Growth } from './growth.js';
import type { Manifest, ManifestPosition } from './manifest.js';

export interface SaveRequest {
  readonly server: EngineServer;
  /** The master that the server will follow. `reference` is that master's position. */
  readonly master: ServerId;
  readonly reference: Position | null;
  /** Whether the port is blocked, which prevents writes even if the server rejects the fence. */
  readonly isBlocked: boolean;
  readonly fenceTimeoutMs: number;
  readonly onProgress: (percent: number | null) => void;
}

export interface SaveContext {
  readonly store: LostStore;
  readonly group: string;
  readonly monitor: MonitorId;
  readonly retentionMs: number;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'info'>;
  readonly growth: Growth;
  /** Wraps every write; throws to abort the copy. */
  readonly checkWrite: (written: Promise<void>) => Promise<void>;
}

export interface CopyScope {
  readonly isLocal: boolean;
  readonly mayCopyAll: boolean;
}

interface Attempt {
  readonly id: string;
  readonly draft: DivergenceDraft;
  readonly scope: CopyScope;
  /** The server's position when it was fenced, with all known ancestors; null if it reported none. */
  readonly fencedAt: Position | null;
}

/** `large`: nothing was saved, because a full copy is needed but not allowed. */
export type SaveResult = ActionResult | Extract<CopyResult, { kind: 'large' }>;

/** Fills the draft and commits it. Throws on disk errors. */
export async function saveDivergedWrites(
  context: SaveContext,
  request: SaveRequest,
  attempt: Attempt,
): Promise<SaveResult> {
  const { id, draft } = attempt;
  const { group, log } = context;
  const { server } = request.server;
  const result = await copyInto(context, request, attempt);
  if (result.kind === 'large') return result;
  if (result.kind === 'failed') return { isDone: false, reason: result.reason };
  if (result.kind === 'nothing') {
    log.info({ group, server, why: result.why }, 'no diverged writes');
    return { isDone: true, position: result.position };
  }
  const manifest = manifestOf(context, request, { id, draft, found: result.found });
  await draft.commit(manifest);
  return { isDone: true, position: result.found.position, text: `${lossText(manifest)}, saved as ${id}` };
}

async function copyInto(
  { store, group, log, checkWrite }: SaveContext,
  { server, master, reference, onProgress }: SaveRequest,
  { draft, scope, fencedAt }: Attempt,
): Promise<CopyResult> {
  const copied = await server.copyDivergedWrites?.({
    master,
    forkOf: (position) => reference && forkOf(reference, fencedAt === null ? position : completed(position, fencedAt)),
    mayCopyAll: scope.mayCopyAll,
    isOnThisHost: scope.isLocal,
    // A copy rarely exceeds a tenth of the in-memory size, and is never much larger than it. More space is requested as
    // the copy proceeds.
    admit: (aboutBytes) => store.ensureSpace(Math.ceil(aboutBytes / 10)),
    open: async (name) => {
      log.info({ group, server: server.server, file: name }, 'saving diverged writes');
      const sink = await draft.open(name);
      return { close: () => sink.close(), write: (bytes) => checkWrite(sink.write(bytes)) };
    },
    onProgress: (percent) => {
      log.info({ group, server: server.server, percent, bytes: draft.bytes() }, 'saving diverged writes');
      onProgress(percent);
    },
  });
  return copied ?? { kind: 'nothing', why: 'the engine saves them itself', position: null };
}

function manifestOf(
  { group, monitor, retentionMs, nowUnixMs, growth }: SaveContext,
  { server: { server }, master, reference }: SaveRequest,
  { id, draft, found }: { readonly id: string; readonly draft: DivergenceDraft; readonly found: CopiedWrites },
): Manifest {
  const now = nowUnixMs();
  const seen = reference === null ? null : growth.pastFork(server, reference);
  return {
    format: 1,
    id,
    group,
    server,
    saved_by: monitor,
    taken_at: new Date(now).toISOString(),
    expires_at: new Date(now + retentionMs).toISOString(),
    position: positionOf(found.position),
    master: { server: master, position: positionOf(reference) },
    fork: found.fork === null ? null : { lineage: found.fork.lineage, offset: found.fork.offset },
    lost: { bytes: found.fork?.bytes ?? seen?.bytes ?? null, writes: found.writes, seconds: seen?.seconds ?? null },
    files: draft.files(),
    remarks: found.remarks,
    ...(found.tables === undefined ? {} : { tables: found.tables }),
  };
}

function positionOf(position: Position | null): ManifestPosition | null {
  if (position === null) return null;
  const { lineage, offset, ancestors } = position;
  const [parent] = ancestors;
  return { lineage, offset, parent: parent ? { lineage: parent.lineage, fork_offset: parent.forkOffset } : null };
}

function lossText({ lost: { bytes, writes } }: Manifest): string {
  if (bytes === null) return 'an unknown amount of data that the master does not have';
  const commands = writes === null ? '' : ` (${writes} writes)`;
  return `${bytes} bytes${commands} that the master does not have`;
}
