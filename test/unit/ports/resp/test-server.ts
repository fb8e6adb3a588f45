import { pino } from 'pino';
import { createRespServer, type RespServer, type RespServerOptions } from '../../../../src/ports/resp/server.js';
import type { FakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { createReception, type Reception } from '../../../kit/monitor/reception.js';
import { fakeSupervisor } from './loopback-cluster.js';
import { wireClient, type WireClient } from './wire-client.js';

/** A running server with a fake supervisor, and clients that close together with it. */
export interface TestServer {
  readonly server: RespServer;
  readonly supervisor: FakeSupervisor;
  readonly reception: Reception;
  /** `from` is the local address of the client. */
  client(from?: string): Promise<WireClient>;
  close(): Promise<void>;
}

export const PASSWORD = 'secret';

/** Clients are logged in, unless the test sets `password` itself. */
export async function startTestServer(changes: Partial<RespServerOptions> = {}): Promise<TestServer> {
  const supervisor = fakeSupervisor();
  const reception = createReception();
  const clients: WireClient[] = [];
  const server = createRespServer({
    ...reception,
    supervisor,
    host: '127.0.0.1',
    port: 0,
    password: PASSWORD,
    allowsSimulatedFailures: true,
    acceptPeer: (socket) => socket.destroy(),
    log: pino({ level: 'silent' }),
    ...changes,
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
