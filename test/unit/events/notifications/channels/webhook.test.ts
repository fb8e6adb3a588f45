import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { createWebhook } from '../../../../../src/events/notifications/channels/webhook.js';
import { problemText } from '../../../../../src/events/notifications/channels/channel.js';
import { NEW_MASTER } from './messages.js';

describe('a webhook', () => {
  let server: Server;
  let url = '';
  let status = 204;
  const received: { method: string | undefined; headers: IncomingHttpHeaders; body: string }[] = [];

  beforeEach(async () => {
    received.length = 0;
    server = createServer((request, response) => {
      void text(request).then((body) => {
        received.push({ method: request.method, headers: request.headers, body });
        response.writeHead(status, { Location: '/elsewhere' }).end('an answer that nobody reads');
      });
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = server.address();
    url = `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}/hook?token=secret`;
  });
  afterEach(() => {
    server.closeAllConnections();
    server.close();
  });

  const send = (secret: string | null = null): Promise<string | null> =>
    createWebhook({ url, secret, nowUnixMs: () => 1_800_000_000_500 })
      .send([NEW_MASTER])
      .then(() => null, problemText);

  it('receives each event as JSON', async () => {
    status = 204;
    expect(await send()).to.equal(null);
    expect(received).to.have.length(1);
    expect(received[0]).to.include({ method: 'POST', body: JSON.stringify(NEW_MASTER) });
    expect(received[0]?.headers)
      .to.include({ 'content-type': 'application/json' })
      .and.not.have.property('quorate-signature');
  });

  it('can verify the signature', async () => {
    status = 200;
    await send('shared secret');
    const { headers, body = '' } = received[0] ?? {};
    const signature = createHmac('sha256', 'shared secret').update(`1800000000.${body}`).digest('hex');
    expect(headers?.['quorate-signature']).to.equal(`t=1800000000,v1=${signature}`);
  });

  it('fails on any status other than 2xx', async () => {
    for (status of [302, 307, 400, 500]) expect(await send()).to.equal(`the receiver returned HTTP ${status}`);
    expect(received).to.have.length(4);
  });
});
