import { serverId, type ServerId } from '../../../sentinel/index.js';
import { createMutex } from '../../platform/mutex.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { outcomeOf, done, failed, type FenceOutcome } from './method.js';

/** Blocks servers on this host for everybody but this monitor, through the program `quorate-block`. */
export interface PortBlock {
  /** Stops all packets, including answers that are on their way. */
  block(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  /**
   * Sets the rules of a blocked server again: another program may have flushed them. For a server that only may be
   * blocked, it finds out. Leaves other servers alone.
   */
  renew(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  /** Succeeds at once if nothing is blocked. */
  unblock(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  isBlocked(server: ServerId): boolean;
  /** Also true where the program did not say in time whether the server is blocked. */
  mayBeBlocked(server: ServerId): boolean;
  /**
   * For the start: an earlier run may have left servers blocked. The given servers stay blocked until they are
   * unfenced; the others are unblocked.
   */
  retain(servers: readonly ServerId[], timeoutMs: number): Promise<FenceOutcome>;
}

/** One request after the other: two changes never overtake each other. */
export function createPortBlock(open: () => LineCoprocess): PortBlock {
  const blocked = new Set<ServerId>();
  /** Servers that may be blocked, because an answer did not come in time. The rules may even come into force later. */
  const doubtful = new Set<ServerId>();
  const inOrder = createMutex();
  const ask = async (line: string, timeoutMs: number): Promise<FenceOutcome> => {
    return outcomeOf(await open().ask(line, timeoutMs));
  };
  const unblock = async (server: ServerId, timeoutMs: number): Promise<FenceOutcome> => {
    if (!blocked.has(server) && !doubtful.has(server)) return done('was not cut off');
    const outcome = await ask(`unblock ${server}`, timeoutMs);
    // Perhaps the program has never answered, and nothing is blocked. That must not keep the server closed.
    if (outcome.result !== 'done' && !blocked.has(server)) return done(`was perhaps cut off: ${outcome.detail}`);
    if (outcome.result === 'done') blocked.delete(server);
    return outcome;
  };
  /** Learns which servers are blocked. Without an answer the given ones are in doubt. */
  const list = async (servers: readonly ServerId[], timeoutMs: number): Promise<FenceOutcome> => {
    const outcome = await ask('list', timeoutMs);
    const listed = outcome.result === 'done' ? outcome.detail.split(' ').filter((each) => each !== '') : [];
    for (const server of listed) blocked.add(serverId(server));
    for (const server of servers) doubtful[outcome.result === 'failed' ? 'add' : 'delete'](server);
    return outcome;
  };
  return {
    block: (server, timeoutMs) =>
      inOrder(async () => {
        const outcome = await ask(`block ${server}`, timeoutMs);
        if (outcome.result === 'done') blocked.add(server);
        if (outcome.result === 'failed') doubtful.add(server);
        return outcome;
      }),
    renew: (server, timeoutMs) =>
      inOrder(async () => {
        if (doubtful.has(server)) await list([server], timeoutMs);
        return blocked.has(server) ? await ask(`block ${server}`, timeoutMs) : done('is not known to be cut off');
      }),
    unblock: (server, timeoutMs) => inOrder(() => unblock(server, timeoutMs)),
    isBlocked: (server) => blocked.has(server),
    mayBeBlocked: (server) => blocked.has(server) || doubtful.has(server),
    retain: (servers, timeoutMs) =>
      inOrder(async () => {
        const { result, detail } = await list(servers, timeoutMs);
        if (result !== 'done') return { result, detail };
        for (const server of [...blocked].filter((each) => !servers.includes(each))) {
          const freed = await unblock(server, timeoutMs);
          if (freed.result !== 'done') return failed(`${server}: ${freed.detail}`);
        }
        return done(blocked.size === 0 ? 'nobody is cut off' : `still cut off: ${[...blocked].join(', ')}`);
      }),
  };
}
