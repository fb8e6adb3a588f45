import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import type { WatchedServer } from '../../../../src/engines/contract/engine.js';
import { httpKind } from '../../../../src/engines/http/http-kind.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { makeCertificates, type Certificates } from '../../../kit/certificates.js';
import { freshHost } from '../../../kit/servers/loopback.js';

const TIMEOUT_MS = 10_000;

describe('a watched web server', () => {
  const host = freshHost();
  let [own, foreign]: Certificates[] = [];
  let web: Server;
  let member: WatchedServer;
  let skippedMs = 0;
  const timers = { ...systemTimers, nowMs: () => systemTimers.nowMs() + skippedMs };
  before(
    async () => void ([own, foreign] = await Promise.all([makeCertificates([host]), makeCertificates(['192.0.2.1'])])),
  );
  after(() => Promise.all([own?.remove(), foreign?.remove()]));
  afterEach(async () => {
    await member.close();
    web.close();
  });

  const watch = async (shown: Certificates | undefined, trusted = shown): Promise<void> => {
    web = createServer({ cert: shown?.cert, key: shown?.key, keepAliveTimeout: 0 }, (_request, answer) => answer.end());
    await once(web.listen(8443, host), 'listening');
    const tls = { ca: trusted?.ca ?? null, cert: null, key: null, isVerified: true };
    const engine = httpKind.open({ auth: null, tls, engineKeys: { http: undefined } }, { clientName: 'test', timers });
    member = engine.attach(serverId(`${host}:8443`));
  };

  it('is unhealthy if it responds only on an existing connection', async () => {
    await watch(own);
    expect((await member.probe(TIMEOUT_MS)).kind).to.equal('answered');
    web.on('connection', (socket) => socket.destroy());
    expect((await member.probe(TIMEOUT_MS)).kind).to.equal('answered');
    skippedMs += 5000;
    expect((await member.probe(TIMEOUT_MS)).kind).to.equal('silent');
  });

  it('reports that its certificate is for another address', async () => {
    await watch(foreign);
    const result = await member.probe(TIMEOUT_MS);
    expect(result).to.include({ fault: 'tls-error' });
    expect(result).to.have.property('detail').that.includes('subjectAltName');
  });

  it('reports that its certificate is from another CA', async () => {
    await watch(own, foreign);
    expect(await member.probe(TIMEOUT_MS))
      .to.have.property('detail')
      .that.includes('groups[].tls.ca_file');
  });
});
