// Blocks all access to local servers, except by this monitor, through `quorate-block`.

import { serverId, type ServerId } from '../../../sentinel/index.js';
import { listenerOf, type ThisHost } from '../../platform/endpoint/resolver.js';
import { createMutex } from '../../platform/mutex.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { outcomeOf, done, failed, type FenceOutcome } from './method.js';

export interface PortBlock {
  /** Drops all packets, including replies in flight. */
  block(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  /** Reapplies an existing block, which another program may have flushed, and resolves an uncertain one. */
  renew(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  /** Succeeds immediately if the server is not blocked. */
  unblock(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  /** Like `unblock`, but also finds a block that a previous run has left. */
  clear(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  isBlocked(server: ServerId): boolean;
  /** Also true if a request timed out and left the state unknown. */
  mayBeBlocked(server: ServerId): boolean;
  /** Called at startup. Of the blocks left by a previous run, retains those of `servers` and removes the rest. */
  retain(servers: readonly ServerId[], timeoutMs: number): Promise<FenceOutcome>;
}

/** Requests are serialized, so changes take effect in order. */
export function createPortBlock(open: () => LineCoprocess, self?: ThisHost): PortBlock {
  const listeners = createListenerBlock(open);
  const listener = (server: ServerId): ServerId => listenerOf(server, self);
  return {
    block: (server, timeoutMs) => listeners.block(listener(server), timeoutMs),
    renew: (server, timeoutMs) => listeners.renew(listener(server), timeoutMs),
    unblock: (server, timeoutMs) => listeners.unblock(listener(server), timeoutMs),
    clear: (server, timeoutMs) => listeners.clear(listener(server), timeoutMs),
    isBlocked: (server) => listeners.isBlocked(listener(server)),
    mayBeBlocked: (server) => listeners.mayBeBlocked(listener(server)),
    retain: (servers, timeoutMs) => listeners.retain(servers.map(listener), timeoutMs),
  };
}

/** Takes the servers as `quorate-block` knows them. */
function createListenerBlock(open: () => LineCoprocess): PortBlock {
  const blocked = new Set<ServerId>();
  /** Servers whose request timed out. The block may be in place, or may still take effect. */
  const uncertain = new Set<ServerId>();
  const inOrder = createMutex();
  const ask = async (line: string, timeoutMs: number): Promise<FenceOutcome> => {
    return outcomeOf(await open().ask(line, timeoutMs));
  };
  const unblock = async (server: ServerId, timeoutMs: number): Promise<FenceOutcome> => {
    if (!blocked.has(server) && !uncertain.has(server)) return done('was not blocked');
    const outcome = await ask(`unblock ${server}`, timeoutMs);
    // The program may never have worked, in which case nothing is blocked. That must not prevent unfencing.
    if (outcome.result !== 'done' && !blocked.has(server)) return done(`may still be blocked: ${outcome.detail}`);
    if (outcome.result === 'done') blocked.delete(server);
    return outcome;
  };
  /** Reads the blocked servers. On failure, the state of `servers` becomes uncertain. */
  const list = async (servers: readonly ServerId[], timeoutMs: number): Promise<FenceOutcome> => {
    const outcome = await ask('list', timeoutMs);
    const listed = outcome.result === 'done' ? outcome.detail.split(' ').filter((each) => each !== '') : [];
    for (const server of listed) blocked.add(serverId(server));
    for (const server of servers) uncertain[outcome.result === 'failed' ? 'add' : 'delete'](server);
    return outcome;
  };
  return {
    block: (server, timeoutMs) =>
      inOrder(async () => {
        const outcome = await ask(`block ${server}`, timeoutMs);
        if (outcome.result === 'done') blocked.add(server);
        if (outcome.result === 'failed') uncertain.add(server);
        return outcome;
      }),
    renew: (server, timeoutMs) =>
      inOrder(async () => {
        if (uncertain.has(server)) await list([server], timeoutMs);
        return blocked.has(server) ? await ask(`block ${server}`, timeoutMs) : done('is not known to be blocked');
      }),
    unblock: (server, timeoutMs) => inOrder(() => unblock(server, timeoutMs)),
    clear: (server, timeoutMs) =>
      inOrder(async () => {
        const listed = await list([server], timeoutMs);
        return listed.result === 'done' ? unblock(server, timeoutMs) : listed;
      }),
    isBlocked: (server) => blocked.has(server),
    mayBeBlocked: (server) => blocked.has(server) || uncertain.has(server),
    retain: (servers, timeoutMs) =>
      inOrder(async () => {
        const { result, detail } = await list(servers, timeoutMs);
        if (result !== 'done') return { result, detail };
        for (const server of [...blocked].filter((each) => !servers.includes(each))) {
          const freed = await unblock(server, timeoutMs);
          if (freed.result !== 'done') return failed(`${server}: ${freed.detail}`);
        }
        return done(blocked.size === 0 ? 'no server is blocked' : `still blocked: ${[...blocked].join(', ')}`);
      }),
  };
}
