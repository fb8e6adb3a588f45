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

/** Drop-in mode without a password: this host may send all commands. */
export async function startTestServer(changes: Partial<RespServerOptions> = {}): Promise<TestServer> {
  const supervisor = fakeSupervisor();
  const reception = createReception();
  const clients: WireClient[] = [];
  const server = createRespServer({
    ...reception,
    supervisor,
    hosts: ['127.0.0.1'],
    port: 0,
    rights: { password: null, isSentinel: true },
    allowsSimulatedFailures: true,
    scriptCounts: () => ({ running: 0, queued: 0 }),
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
      return client;
    },
    async close() {
      for (const client of clients) client.close();
      await server.close();
      reception.scheduler.close();
    },
  };
}
