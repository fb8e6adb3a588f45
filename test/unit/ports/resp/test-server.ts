// A running RESP server on a fake supervisor, for tests.

import { pino } from 'pino';
import { nodeTcp } from '../../../../src/platform/endpoint/tcp.js';
import { RespServer, type RespServerOptions } from '../../../../src/ports/resp/server.js';
import type { FakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { createReception, type Reception } from '../../../kit/monitor/reception.js';
import { fakeSupervisor } from './loopback-cluster.js';
import { wireClient, type WireClient } from './wire-client.js';

export interface TestServer {
  readonly server: RespServer;
  readonly supervisor: FakeSupervisor;
  readonly reception: Reception;
  /** `from` is the client's source address. The client is closed with the server. */
  client(from?: string): Promise<WireClient>;
  close(): Promise<void>;
}

export const PASSWORD = 'secret';

export type TestOptions = Partial<Omit<RespServerOptions, 'password'> & { readonly password: string | null }>;

/** Clients are authenticated automatically, unless the test sets `password`. */
export async function startTestServer(changes: TestOptions = {}): Promise<TestServer> {
  const supervisor = fakeSupervisor();
  const reception = createReception();
  const clients: WireClient[] = [];
  const server = new RespServer({
    tcp: nodeTcp,
    nowUnixMs: Date.now,
    ...reception,
    supervisor,
    host: '127.0.0.1',
    port: 0,
    allowsSimulatedFailures: true,
    acceptPeer: (socket) => socket.destroy(),
    log: pino({ level: 'silent' }),
    ...changes,
    password: () => (changes.password === undefined ? PASSWORD : changes.password),
  });
  await server.listen();
  return {
    server,
    supervisor,
    reception,
    async client(from) {
      const client = await wireClient(server.port, from);
      clients.push(client);
      if (changes.password === undefined) await client.ask('AUTH', PASSWORD);
      return client;
    },
    async close() {
      for (const client of clients) client.close();
      await server.close();
      reception.scheduler.close();
    },
  };
}

/** Gives each test of a `describe` a new server. The fields of the result are those of the current test. */
export function useTestServer(options?: TestOptions) {
  const start = async (changes?: TestOptions): Promise<void> => void Object.assign(bed, await startTestServer(changes));
  const restart = (changes?: TestOptions): Promise<void> => bed.close().then(() => start(changes));
  const bed = { restart } as TestServer & { readonly restart: typeof restart };
  beforeEach(() => start(options));
  afterEach(() => bed.close());
  return bed;
}
