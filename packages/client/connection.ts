import { Agent, request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

/** The monitor does not take this program, and says why. Another attempt would get the same answer. */
export class Refusal extends Error {
  override readonly name = 'Refusal';
}

/** The one connection of a program to the monitor of its host. It is opened again when it was lost. */
export class Connection {
  readonly #socketPath: () => string;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });

  /** A function is asked before each request. */
  constructor(socketPath: string | (() => string)) {
    this.#socketPath = typeof socketPath === 'string' ? () => socketPath : socketPath;
  }

  /** Sends one request. It has no timeout: to close the connection would give the lease up. */
  async ask(statement: object): Promise<unknown> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const target = { socketPath: this.#socketPath(), agent: this.#agent, method: 'POST', path: '/lease' };
      request(target, resolve).on('error', reject).end(JSON.stringify(statement));
    });
    const answer = await json(response);
    if (response.statusCode === 200) return answer;
    throw new Refusal(String(fieldOf(fieldOf(answer, 'error'), 'message')));
  }

  close(): void {
    this.#agent.destroy();
  }
}

/** One field of a JSON document; undefined where it has none. */
export function fieldOf(document: unknown, name: string): unknown {
  return typeof document === 'object' && document !== null ? Reflect.get(document, name) : undefined;
}
