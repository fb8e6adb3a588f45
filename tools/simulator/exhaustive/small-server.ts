// A server as plain data. Actions and replication take no time.

import {
  healthyReport,
  type ActionResult,
  type Effect,
  type Position,
  type ProbeResult,
  type ServerId,
} from '../../../sentinel/index.js';

export interface SmallServer {
  readonly id: ServerId;
  readonly isUp: boolean;
  readonly role: 'master' | 'replica';
  readonly master: ServerId | null;
  readonly isFenced: boolean;
  /** When its watchdog stops it; infinite while that is disarmed. */
  readonly closesAtMs: number;
  readonly position: Position;
}

export type SmallAction = Extract<
  Effect,
  { kind: 'promote' | 'follow' | 'saveDivergedWrites' | 'hold' | 'resume' | 'fence' | 'unfence' }
>;

/** Whether a client's write would be acknowledged. */
export function isWritable(server: SmallServer, now: number): boolean {
  return server.isUp && server.role === 'master' && !server.isFenced && now < server.closesAtMs;
}

/** The answer to a probe. */
export function reportOf(server: SmallServer, hasMaster: boolean): ProbeResult {
  if (!server.isUp) return { kind: 'refused' };
  const { id, role, position, isFenced, master } = server;
  if (role === 'master') return { ...healthyReport(id, null), position, isFenced, hasData: true };
  const upstream = { master: master ?? id, isLinked: hasMaster, downMs: hasMaster ? 0 : 1, isSyncing: false };
  return { ...healthyReport(id, upstream.master), position, upstream, hasData: true };
}

/** Returns the server after the action, and the result for the monitor. */
export function execute(server: SmallServer, action: SmallAction): { server: SmallServer; result: ActionResult } {
  if (!server.isUp) {
    const isWanted = action.kind === 'fence';
    return { server, result: isWanted ? { isDone: true, position: null } : { isDone: false, reason: 'gone' } };
  }
  const changed = after(server, action);
  return { server: changed, result: { isDone: true, position: changed.position } };
}

function after(server: SmallServer, action: SmallAction): SmallServer {
  switch (action.kind) {
    case 'promote':
      return server.role === 'master' ? server : promoted(server);
    case 'follow':
      return { ...server, role: 'replica', master: action.master };
    case 'fence':
    case 'saveDivergedWrites':
      return { ...server, isFenced: true };
    case 'unfence':
      return { ...server, isFenced: false };
    case 'hold':
    case 'resume':
      return server;
  }
}

function promoted(server: SmallServer): SmallServer {
  const { lineage, offset } = server.position;
  const position = { lineage: `${lineage}/${server.id}`, offset, ancestors: [{ lineage, forkOffset: offset }] };
  return { ...server, role: 'master', master: null, isFenced: true, position };
}
