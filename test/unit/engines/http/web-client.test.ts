import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from 'chai';
import { createWebClient } from '../../../../src/engines/http/web-client.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';

describe('the client for web servers and RabbitMQ', () => {
  it('sends the current password with each request', async () => {
    const server = createServer(({ headers }, response) => response.end(atob(headers.authorization?.slice(6) ?? '')));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
    const auth = { user: 'quorate', password: 'first' };
    const client = createWebClient({ address, auth, tls: null, clientName: 'test', timers, maxBytes: 100 });
    try {
      expect(await client.send('/', 10_000)).to.include({ text: 'quorate:first' });
      auth.password = 'second';
      expect(await client.send('/', 10_000)).to.include({ text: 'quorate:second' });
    } finally {
      client.close();
      server.close();
    }
  });
});
