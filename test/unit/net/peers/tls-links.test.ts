import { once } from 'node:events';
import { connect } from 'node:tls';
import { expect } from 'chai';
import { readAddress } from '../../../../src/platform/endpoint/host-port.js';
import { keyIdOf, noticeKeyOf } from '../../../../src/net/peers/handshake/keys.js';
import { MonitorTls } from '../../../../src/net/tls/monitor-tls.js';
import { makeCertificates, type Certificates } from '../../../kit/certificates.js';
import { waitFor } from '../../../kit/wait-for.js';
import { INVITE } from './arbitrary-message.js';
import { GREETING, linkUp, rawPeerOn, useMonitors } from './link-bed.js';

const [DIALLER, ACCEPTOR] = ['127.72.2.21', '127.72.2.23'];
const SECRET = 'open sesame';

describe('peers/links on a port that requires TLS of its clients', () => {
  let certificates: Certificates;

  before(async () => {
    certificates = await makeCertificates([ACCEPTOR]);
  });
  after(() => certificates.remove());

  const start = useMonitors({ secret: SECRET });
  const startPair = async () => {
    const { cert, key } = certificates;
    const acceptor = await start(ACCEPTOR, { tls: new MonitorTls({ cert, key, acceptsPlain: false }) });
    return { acceptor, dialler: await start(DIALLER) };
  };

  it('need no certificate at the other end', async () => {
    const { acceptor, dialler } = await startPair();
    await linkUp(dialler, acceptor);
    dialler.links.send(acceptor.id, 'g', INVITE);
    await waitFor('the message', () => acceptor.received.length === 1);
  });

  it('do not take the TLS of a client for a proof of the secret', async () => {
    const { acceptor, dialler } = await startPair();
    acceptor.links.add(dialler.id);
    const socket = connect({ ...readAddress(acceptor.id), rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    const [client, ends] = [rawPeerOn(socket), { from: dialler.id, to: acceptor.id }];
    client.send('QUORATE', 'LINK', JSON.stringify({ ...ends, keyIds: [keyIdOf(noticeKeyOf(SECRET), ends)] }));
    expect((await client.next())?.[1]).to.equal('STARTTLS');
    client.send('QUORATE', 'HELLO', JSON.stringify(GREETING));
    await waitFor('the refusal', () => acceptor.logged.length > 0);
    expect([acceptor.logged[0]?.fields['reason'], acceptor.events]).to.deep.equal(['tls-failed', []]);
    socket.destroy();
  });
});
