// The HTTP connection over which a program polls its local monitor for a lease.

import { Agent, request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

/** The monitor rejected this program. Retrying would give the same result. */
export class Refusal extends Error {
  override readonly name = 'Refusal';
}

/** A single persistent connection, reopened when it is lost. */
export class Connection {
  readonly #socketPath: () => string;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });

  /** A function is evaluated before each request. */
  constructor(socketPath: string | (() => string)) {
    this.#socketPath = typeof socketPath === 'string' ? () => socketPath : socketPath;
  }

  /** Has no timeout, because closing the connection would release the lease. */
  async send(body: object, path = '/lease'): Promise<unknown> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const target = { socketPath: this.#socketPath(), agent: this.#agent, method: 'POST', path };
      request(target, resolve).on('error', reject).end(JSON.stringify(body));
    });
    const reply = await json(response);
    if (response.statusCode === 200) return reply;
    throw new Refusal(String(fieldOf(fieldOf(reply, 'error'), 'message')));
  }

  close(): void {
    this.#agent.destroy();
  }
}

export function fieldOf(document: unknown, name: string): unknown {
  return typeof document === 'object' && document !== null ? Reflect.get(document, name) : undefined;
}
