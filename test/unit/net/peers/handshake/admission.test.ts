import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { expect } from 'chai';
import { createAdmission, type IncomingLink } from '../../../../../src/net/peers/handshake/admission.js';

const HOST = '127.72.2.1';
const PEER = '127.72.2.2';

describe('peers/handshake/admission', () => {
  let server: Server;
  let clients: Socket[];
  let admitted: IncomingLink[];
  let crowded: string[];
  let admission: ReturnType<typeof createAdmission>;

  beforeEach(async () => {
    clients = [];
    admitted = [];
    crowded = [];
    admission = createAdmission({
      isPeerHost: (host) => host === PEER,
      onAdmitted: (link) => void admitted.push(link),
      onEvicted: (host) => void crowded.push(host),
    });
    server = createServer().listen(0, HOST);
    await once(server, 'listening');
  });

  afterEach(() => {
    for (const client of clients) client.destroy();
    for (const { socket } of admitted) socket.destroy();
    server.close();
  });

  async function visit(from = PEER): Promise<{ readonly client: Socket; readonly link: IncomingLink }> {
    const accepted = once(server, 'connection');
    const { port } = server.address() as AddressInfo;
    const client = connect({ host: HOST, port, localAddress: from }).on('error', () => undefined);
    clients.push(client);
    const [socket] = (await accepted) as [Socket];
    return { client, link: { socket, opening: '{}' } };
  }
  async function visits(count: number, from: (n: number) => string): Promise<readonly IncomingLink[]> {
    const links: IncomingLink[] = [];
    for (let n = 0; n < count; n += 1) links.push((await visit(from(n))).link);
    return links;
  }
  const gone = (links: readonly IncomingLink[]) => links.filter(({ socket }) => socket.destroyed).length;

  it('keeps connections waiting until it is opened, and then accepts them with every byte that they sent', async () => {
    const { client, link } = await visit();
    admission.accept(link);
    client.write('more');
    expect(admitted).to.deep.equal([]);
    admission.open();
    expect(admitted).to.deep.equal([link]);
    expect(link.socket.listenerCount('error')).to.equal(0);
    const heard = once(link.socket, 'data');
    link.socket.resume();
    expect(String((await heard)[0])).to.equal('more');
  });

  it('accepts every connection immediately after that', async () => {
    admission.open();
    const { link } = await visit();
    admission.accept(link);
    expect(admitted).to.deep.equal([link]);
  });

  it('survives a connection that breaks while it waits', async () => {
    const { link } = await visit();
    admission.accept(link);
    const closed = new Promise<void>((resolve) => void link.socket.on('close', () => resolve()));
    link.socket.destroy(new Error('reset'));
    await closed;
    admission.open();
    expect(admitted).to.deep.equal([]);
  });

  it('reserves slots for a peer, however many unknown clients connect from however many addresses', async () => {
    const { link } = await visit();
    admission.accept(link);
    const outsiders = await visits(100, (n) => `127.72.3.${1 + (n % 20)}`);
    for (const outsider of outsiders) admission.accept(outsider);
    expect(link.socket.destroyed).to.equal(false);
    expect(gone(outsiders)).to.equal(36);
    expect(gone(outsiders.slice(0, 36))).to.equal(36);
    expect(crowded.slice(0, 2)).to.deep.equal(['127.72.3.1', '127.72.3.2']);
  });

  it('gives one address eight slots, and closes the oldest connection for a new one', async () => {
    for (const from of [PEER, '127.72.3.1']) {
      const links = await visits(10, () => from);
      for (const link of links) admission.accept(link);
      expect(links.map(({ socket }) => socket.destroyed).indexOf(false)).to.equal(2);
    }
  });

  it('evicts a connection that has named a valid secret only in favor of another that has', async () => {
    for (const from of [PEER, '127.72.3.1']) {
      const links = await visits(30, () => from);
      const [first, ...others] = links;
      if (first !== undefined) admission.accept(first);
      if (first !== undefined) admission.confirm(first.socket);
      for (const link of others.slice(0, 20)) admission.accept(link);
      expect([first?.socket.destroyed, gone(others)]).to.deep.equal([false, 12]);
      for (const link of others.slice(20, 28)) {
        admission.accept(link);
        admission.confirm(link.socket);
      }
      expect([first?.socket.destroyed, gone(others.slice(20))]).to.deep.equal([true, 0]);
    }
  });

  it('stops counting authenticated connections, and closes all others when it is closed', async () => {
    const links = await visits(9, () => PEER);
    for (const link of links.slice(0, 8)) admission.accept(link);
    const [proved, ...others] = links;
    if (proved !== undefined) admission.leave(proved.socket);
    for (const link of links.slice(8)) admission.accept(link);
    expect(gone(links)).to.equal(0);
    admission.close();
    expect([proved?.socket.destroyed, gone(others)]).to.deep.equal([false, 8]);
    const { link } = await visit();
    admission.accept(link);
    expect(link.socket.destroyed).to.equal(true);
  });
});
