import { serverId, type ServerId } from '../../../sentinel/index.js';
import { oneByOne } from '../../platform/one-by-one.js';
import type { AskedProgram } from '../../platform/processes/asked-program.js';
import { outcomeOf } from './rung-answer.js';
import { done, failed, type RungOutcome } from './rung.js';

/** Blocks servers on this host for everybody but this monitor, through the program `quorate-block`. */
export interface PortBlock {
  /** Stops all packets, including answers that are on their way. */
  block(server: ServerId, limitMs: number): Promise<RungOutcome>;
  /**
   * Sets the rules of a blocked server again: another program may have flushed them. For a server that only may be
   * blocked, it finds out. Leaves other servers alone.
   */
  renew(server: ServerId, limitMs: number): Promise<RungOutcome>;
  /** Succeeds at once if nothing is blocked. */
  unblock(server: ServerId, limitMs: number): Promise<RungOutcome>;
  isBlocked(server: ServerId): boolean;
  /** Also true where the program did not say in time whether the server is blocked. */
  mayBeBlocked(server: ServerId): boolean;
  /**
   * For the start: an earlier run may have left servers blocked. The given servers stay blocked until they are
   * unfenced; the others are unblocked.
   */
  retain(servers: readonly ServerId[], limitMs: number): Promise<RungOutcome>;
}

/** One request after the other: two changes never overtake each other. */
export function createPortBlock(open: () => AskedProgram): PortBlock {
  const blocked = new Set<ServerId>();
  /** Servers that may be blocked, because an answer did not come in time. The rules may even come into force later. */
  const doubtful = new Set<ServerId>();
  const inOrder = oneByOne();
  const ask = async (line: string, limitMs: number): Promise<RungOutcome> => {
    return outcomeOf(await open().ask(line, limitMs));
  };
  const unblock = async (server: ServerId, limitMs: number): Promise<RungOutcome> => {
    if (!blocked.has(server) && !doubtful.has(server)) return done('was not cut off');
    const outcome = await ask(`unblock ${server}`, limitMs);
    // Perhaps the program has never answered, and nothing is blocked. That must not keep the server closed.
    if (outcome.result !== 'done' && !blocked.has(server)) return done(`was perhaps cut off: ${outcome.detail}`);
    if (outcome.result === 'done') blocked.delete(server);
    return outcome;
  };
  /** Learns which servers are blocked. Without an answer the given ones are in doubt. */
  const list = async (servers: readonly ServerId[], limitMs: number): Promise<RungOutcome> => {
    const outcome = await ask('list', limitMs);
    const listed = outcome.result === 'done' ? outcome.detail.split(' ').filter((each) => each !== '') : [];
    for (const server of listed) blocked.add(serverId(server));
    for (const server of servers) doubtful[outcome.result === 'failed' ? 'add' : 'delete'](server);
    return outcome;
  };
  return {
    block: (server, limitMs) =>
      inOrder(async () => {
        const outcome = await ask(`block ${server}`, limitMs);
        if (outcome.result === 'done') blocked.add(server);
        if (outcome.result === 'failed') doubtful.add(server);
        return outcome;
      }),
    renew: (server, limitMs) =>
      inOrder(async () => {
        if (doubtful.has(server)) await list([server], limitMs);
        return blocked.has(server) ? await ask(`block ${server}`, limitMs) : done('is not known to be cut off');
      }),
    unblock: (server, limitMs) => inOrder(() => unblock(server, limitMs)),
    isBlocked: (server) => blocked.has(server),
    mayBeBlocked: (server) => blocked.has(server) || doubtful.has(server),
    retain: (servers, limitMs) =>
      inOrder(async () => {
        const { result, detail } = await list(servers, limitMs);
        if (result !== 'done') return { result, detail };
        for (const server of [...blocked].filter((each) => !servers.includes(each))) {
          const freed = await unblock(server, limitMs);
          if (freed.result !== 'done') return failed(`${server}: ${freed.detail}`);
        }
        return done(blocked.size === 0 ? 'nobody is cut off' : `still cut off: ${[...blocked].join(', ')}`);
      }),
  };
}
