// Listens on the port of a server without usable data, so that clients and monitors learn why it is unavailable.

import { createServer, type Server } from 'node:net';
import { splitAddress } from '../../../../platform/endpoint/host-port.js';
import { EVERY_ADDRESS, listenerOf } from '../../../../platform/endpoint/resolver.js';
import type { Site } from '../../host/site.js';
import { noDataNotice, type Copy } from '../../sql/startup-probe.js';

const MAX_CONNECTIONS = 100;
const LINGER_MS = 1000;

export class Placeholder {
  readonly #site: Site;
  readonly #copy: () => Copy | null;
  #server: Server | null = null;

  constructor(site: Site, copy: () => Copy | null) {
    this.#site = site;
    this.#copy = copy;
  }

  /** Idempotent. If the port is in use, the next call retries. */
  open(): void {
    if (this.#server !== null) return;
    const server = createServer((socket) => {
      socket.on('error', () => socket.destroy());
      socket.on(
        'close',
        this.#site.timers.after(LINGER_MS, () => socket.destroy()),
      );
      socket.resume().end(noDataNotice(this.#copy()));
    });
    server.maxConnections = MAX_CONNECTIONS;
    server.on('error', () => this.close());
    const { host, port } = splitAddress(listenerOf(this.#site.server, this.#site.login.resolver?.self));
    this.#server = server.listen(host === EVERY_ADDRESS ? { port } : { host, port });
  }

  close(): void {
    this.#server?.close();
    this.#server = null;
  }
}
