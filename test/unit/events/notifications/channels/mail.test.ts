import { once } from 'node:events';
import { expect } from 'chai';
import { SMTPServer, type SMTPServerOptions } from 'smtp-server';
import { createMail } from '../../../../../src/events/notifications/channels/mail.js';
import { problemText, type Batch } from '../../../../../src/events/notifications/channels/channel.js';
import { makeCertificates, type Certificates } from '../../../../kit/certificates.js';
import { NEW_MASTER, SERVER_UP } from './messages.js';

describe('mail', () => {
  let server: SMTPServer;
  let port = 0;
  const received: string[] = [];
  const recipients: string[] = [];
  let certificates: Certificates;
  before(async () => {
    certificates = await makeCertificates(['127.0.0.1']);
  });
  after(() => certificates.remove());

  /** Like many mail servers, it has an untrusted certificate. */
  const listen = async (options: SMTPServerOptions = {}): Promise<void> => {
    received.length = 0;
    server = new SMTPServer({
      authOptional: true,
      cert: certificates.cert,
      key: certificates.key,
      onData: (stream, session, done) => {
        recipients.splice(0, recipients.length, ...session.envelope.rcptTo.map(({ address }) => address));
        let mail = '';
        stream.on('data', (piece: Buffer) => (mail += piece.toString()));
        stream.on('end', () => {
          received.push(mail);
          done();
        });
      },
      ...options,
    });
    server.on('error', () => undefined);
    server.listen(0, '127.0.0.1');
    await once(server.server, 'listening');
    const address = server.server.address();
    port = typeof address === 'object' ? (address?.port ?? 0) : 0;
  };
  afterEach(() => new Promise<void>((resolve) => server.close(resolve)));

  const send = (events: Batch, { user = '', scheme = 'smtp' } = {}): Promise<string | null> =>
    createMail({
      url: `${scheme}://${user}127.0.0.1:${port}`,
      password: 'p@ss: word',
      from: 'quorate@example.org',
      to: ['ops@example.org', 'boss@example.org'],
    })
      .send(events)
      .then(() => null, problemText);

  it('lists the events, and names the new master in the subject', async () => {
    await listen();
    expect(await send([SERVER_UP, NEW_MASTER])).to.equal(null);
    expect(recipients).to.deep.equal(['ops@example.org', 'boss@example.org']);
    const mail = received.join('').replaceAll('=\r\n', '');
    expect(mail.replaceAll(/\r\n /g, ' ')).to.contain(
      'Subject: [g] 10.0.0.6:6379 is now the master, replacing 10.0.0.5:6379 (and 1 more)',
    );
    expect(mail).to.contain(
      '1970-01-01T00:00:00.009Z  a server is up\r\n1970-01-01T00:00:00.005Z  10.0.0.6:6379 is now the',
    );
  });

  it('summarizes most events of a flood as a count', async () => {
    await listen();
    await send([SERVER_UP, ...Array.from({ length: 999 }, () => SERVER_UP)]);
    expect(received[0]).to.contain('800 earlier events are not listed here.');
    expect(received[0]?.match(/a server is up/g)).to.have.length(201);
  });

  it('logs in, over TLS if the server supports it', async () => {
    let login: unknown;
    await listen({
      authOptional: false,
      onAuth: ({ username, password }, { secure }, done) => {
        login = { username, password, secure };
        done(null, { user: username });
      },
    });
    expect(await send([SERVER_UP], { user: 'ops%40example.org@' })).to.equal(null);
    expect(login).to.deep.equal({ username: 'ops@example.org', password: 'p@ss: word', secure: true });
  });

  it('is not sent over smtps:// to a server with an unknown certificate', async () => {
    await listen({ secure: true });
    expect(await send([SERVER_UP], { scheme: 'smtps' })).to.match(/certificate/);
  });

  it('reports what the server refuses', async () => {
    await listen({ onRcptTo: (_address, _session, done) => done(new Error('no such user')) });
    expect(await send([SERVER_UP])).to.contain('no such user');
  });
});
