import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { SMTPServer } from 'smtp-server';
import { waitFor } from '../../kit/wait-for.js';
import { Site } from '../../kit/process/site.js';

const HOST = '127.0.0.1';

/** The first frame of an AMQP broker: version 0-9, no properties, a login with a plain password. */
const AMQP_START = Buffer.from(
  '\x01\0\0\0\0\0\x1c\0\x0a\0\x0a\0\x09\0\0\0\0\0\0\0\x05PLAIN\0\0\0\x05en_US\xce',
  'latin1',
);

describe('the passwords for notifications', () => {
  const site = new Site({ hosts: 1 });
  const servers: { close(): unknown }[] = [];
  /** What each receiver got last. */
  const got = { amqp: '', mail: '', webhook: '' };
  after(async () => {
    await site.close();
    for (const server of servers) server.close();
  });

  const open = async (server: Server): Promise<string> => {
    server.listen(0, HOST);
    await once(server, 'listening');
    const address = server.address();
    return `${HOST}:${typeof address === 'object' ? address?.port : 0}`;
  };

  const openBroker = (): Promise<string> => {
    const broker = createServer((socket) => {
      socket.on('error', () => undefined).write(AMQP_START);
      socket.on('data', (bytes) => {
        const login = /\0user\0(\w+)/.exec(bytes.toString('latin1'))?.[1];
        if (login === undefined) return;
        got.amqp = login;
        socket.destroy();
      });
    });
    servers.push(broker);
    return open(broker);
  };

  const openMailServer = (): Promise<string> => {
    const server = new SMTPServer({
      disabledCommands: ['STARTTLS'],
      allowInsecureAuth: true,
      onAuth: ({ password }, _session, done) => {
        got.mail = password ?? '';
        done(new Error('no'));
      },
    });
    server.on('error', () => undefined);
    servers.push(server);
    return open(server.server);
  };

  const openReceiver = (): Promise<string> => {
    const server = createHttpServer((request, response) => {
      void text(request).then((body) => {
        const [, time, signature] = /^t=(\d+),v1=(\w+)$/.exec(String(request.headers['quorate-signature'])) ?? [];
        const isSignedWith = (key: string) =>
          createHmac('sha256', key).update(`${time}.${body}`).digest('hex') === signature;
        got.webhook = ['old', 'new'].find(isSignedWith) ?? '';
        response.end();
      });
    });
    servers.push(server);
    return open(server);
  };

  it('are read again on SIGHUP', async () => {
    const file = join(site.dir, 'password');
    writeFileSync(file, 'old\n', { mode: 0o600 });
    const [broker, mailServer, receiver] = [await openBroker(), await openMailServer(), await openReceiver()];
    const addresses = { from: 'a@example.org', to: ['b@example.org'] };
    const notifications = [
      { name: 'broker', type: 'amqp', url: `amqp://user@${broker}`, password_file: file },
      { name: 'ops', type: 'mail', url: `smtp://user@${mailServer}`, password_file: file, ...addresses },
      { name: 'chat', type: 'webhook', url: `http://${receiver}`, secret_file: file },
    ];
    await site.startMonitor(1, { notifications });
    await waitFor('the start', () => site.log(1).includes('"msg":"started"'));
    await site.ts(1, 'check', 'notifications');
    expect(got).to.deep.equal({ amqp: 'old', mail: 'old', webhook: 'old' });

    writeFileSync(file, 'new\n');
    site.monitor(1).kill('SIGHUP');
    await waitFor('the reload', () => site.log(1).includes('configuration reloaded'));
    await site.ts(1, 'check', 'notifications');
    expect(got).to.deep.equal({ amqp: 'new', mail: 'new', webhook: 'new' });
  });
});
