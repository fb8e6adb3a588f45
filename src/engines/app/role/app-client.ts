import type { Socket } from 'node:net';
import { within, type Timers } from '../../../platform/timers.js';
import type { HttpRequests } from './requests.js';
import { faulty, readStatement, type Failure, type Order, type Statement } from './statement.js';

/** Sends an order to a process, or only a question, and returns the answer. */
export type Ask = (order?: Order) => Promise<Statement | Failure>;

/** Sends the requests of this monitor to one process. */
export interface AppClient {
  /** Runs a task with the process. At the limit, a request that is under way is cancelled. */
  run<T>(timeoutMs: number, task: (ask: Ask) => Promise<T>, onLimit: (failure: Failure) => T): Promise<T>;
  /** The process closed a connection. */
  onLost(listener: () => void): void;
  /** A connection was made, to the process with this PID. */
  onMet(listener: (processId: number) => void): void;
  close(): void;
}

/**
 * A process that ends may close its connections before it stops listening. Then the second try is reset, and only the
 * third one is refused.
 */
const MAX_TRIES = 3;

/** Opens no connection before the first request. */
export function createAppClient(requests: HttpRequests, timers: Timers): AppClient {
  const lost = new Set<() => void>();
  const met = new Set<(processId: number) => void>();
  const known = new WeakSet<Socket>();
  let isClosed = false;

  const meet = (socket: Socket, { pid }: Statement): void => {
    if (known.has(socket)) return;
    known.add(socket);
    // When this side cancels a request, the connection closes with an AbortError.
    socket.once('close', () => {
      if (!isClosed && socket.errored?.name !== 'AbortError') for (const listener of lost) listener();
    });
    for (const listener of met) listener(pid);
  };
  const ask = async (order: Order | undefined, signal: AbortSignal): Promise<Statement | Failure> => {
    for (let tries = 0; tries < MAX_TRIES && !isClosed && !signal.aborted; tries += 1) {
      const reply = await requests.send(order, signal);
      if (reply.kind === 'unanswered') {
        const failure = failureOf(reply.error);
        if (failure !== null) return failure;
        continue;
      }
      const statement = readStatement(reply);
      if (statement.kind === 'statement') meet(reply.socket, statement);
      return statement;
    }
    return silence('closed the connection without an answer');
  };
  return {
    run: (timeoutMs, task, onLimit) => {
      const control = new AbortController();
      return within({
        timers,
        timeoutMs,
        work: task((order) => ask(order, control.signal)),
        onTimeout: () => {
          control.abort();
          return onLimit(silence(`gave no answer within ${timeoutMs} ms`));
        },
      });
    },
    onLost: (listener) => void lost.add(listener),
    onMet: (listener) => void met.add(listener),
    close: () => {
      isClosed = true;
      requests.close();
    },
  };
}

/** Null when the process closed the connection: then another try shows whether it has ended. */
function failureOf(error: Error): Failure | null {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  const isConnecting = 'syscall' in error && error.syscall === 'connect';
  if (code === 'ECONNREFUSED' || (code === 'ECONNRESET' && isConnecting)) {
    return { kind: 'failure', result: { kind: 'refused' }, why: `does not listen (${code})` };
  }
  if (code === 'ECONNRESET' || code === 'EPIPE') return null;
  if ('syscall' in error) return silence(`cannot be reached (${code})`);
  return faulty('other-engine', `cannot be asked by HTTP: ${code || error.message}`);
}

function silence(why: string): Failure {
  return { kind: 'failure', result: { kind: 'silent' }, why };
}
