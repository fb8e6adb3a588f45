import type { Client } from './client.js';

/** The connected clients, oldest first. */
export interface ClientList {
  readonly size: number;
  nextId(): number;
  add(client: Client): void;
  /** The client only reads its last answer. It is not shown or counted any more, but `closeAll` still closes it. */
  retire(client: Client): void;
  remove(client: Client): void;
  all(): readonly Client[];
  /** Closes all connections; resolves when the last one is closed. */
  closeAll(): Promise<void>;
}

/** Ids begin with 1, and are never used again. */
export function createClientList(): ClientList {
  const active = new Set<Client>();
  const retired = new Set<Client>();
  const waiters: (() => void)[] = [];
  let lastId = 0;
  return {
    get size() {
      return active.size;
    },
    nextId: () => (lastId += 1),
    add: (client) => void active.add(client),
    retire(client) {
      if (active.delete(client)) retired.add(client);
    },
    remove(client) {
      active.delete(client);
      retired.delete(client);
      if (active.size + retired.size === 0) for (const wake of waiters.splice(0)) wake();
    },
    all: () => [...active],
    closeAll() {
      const everyone = [...active, ...retired];
      for (const client of everyone) client.close();
      return everyone.length === 0 ? Promise.resolve() : new Promise((resolve) => void waiters.push(resolve));
    },
  };
}
