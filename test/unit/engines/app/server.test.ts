import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { appKind } from '../../../../src/engines/app/app-kind.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { listenAs } from '../../../kit/servers/tcp-stub.js';

const TIMEOUT_MS = 5000;
const CALLER = { clientName: 'quorate-test', timers: systemTimers };
const SELF = { instance: 'a-1', pid: 4711 };

describe('an application process', () => {
  /** Probes a process that gives this answer. Returns the result and the login that the process received. */
  const probe = async (status: number, answer: unknown) => {
    let login: string | undefined;
    const http = createServer((request, response) => {
      login = request.headers.authorization;
      response.writeHead(status).end(typeof answer === 'string' ? answer : JSON.stringify(answer));
    }).listen(0, '127.0.0.1');
    await once(http, 'listening');
    const { port } = http.address() as AddressInfo;
    const auth = { user: 'quorate', password: 'secret' };
    const engine = appKind.open({ auth, tls: null, engineKeys: { app: { protocol: 'role' } } }, CALLER);
    const server = engine.attach(serverId(`127.0.0.1:${port}`));
    const result = await server.probe(TIMEOUT_MS);
    await server.close();
    http.close();
    return { result, login };
  };

  it('gets the login of the group', async () => {
    const { result, login } = await probe(200, { ...SELF, role: 'active', works: true });
    expect(result).to.deep.include({ kind: 'answered', role: 'master', isFenced: false, instance: 'a-1' });
    expect(login).to.equal(`Basic ${Buffer.from('quorate:secret').toString('base64')}`);
  });

  it('is faulty when it does not speak HTTP', async () => {
    const stub = await listenAs((socket) => socket.end('-ERR unknown command\r\n'));
    const engine = appKind.open({ auth: null, tls: null, engineKeys: { app: { protocol: 'role' } } }, CALLER);
    const server = engine.attach(stub.id);
    expect(await server.probe(TIMEOUT_MS)).to.deep.include({ kind: 'faulty', fault: 'other-engine' });
    await server.close();
    await stub.close();
  });

  it('is not reported as lost when the monitor itself gives up a request', async () => {
    const http = createServer((request, response) => {
      if (request.method === 'GET') response.end(JSON.stringify({ ...SELF, role: 'active', works: true }));
    }).listen(0, '127.0.0.1');
    await once(http, 'listening');
    const { port } = http.address() as AddressInfo;
    const engine = appKind.open({ auth: null, tls: null, engineKeys: { app: { protocol: 'role' } } }, CALLER);
    const server = engine.attach(serverId(`127.0.0.1:${port}`));
    const losses: string[] = [];
    server.onConnectionLost(() => losses.push('lost'));
    await server.probe(TIMEOUT_MS);
    expect(await server.hold(10, 20))
      .to.have.property('reason')
      .that.includes('20 ms');
    await server.probe(TIMEOUT_MS);
    expect(losses).to.deep.equal([]);
    await server.close();
    http.close();
  });

  const strange: readonly [string, number, unknown, string][] = [
    ['refuses the login', 401, '', 'wrong-password'],
    ['forbids the request after the login', 403, '', 'no-permission'],
    ['has no path /role', 404, '', 'other-engine'],
    ['answers with text that is not JSON', 200, 'ok', 'other-engine'],
    ['has an unknown role', 200, { ...SELF, role: 'leader' }, 'other-engine'],
    ['is a standby without an active process', 200, { ...SELF, role: 'standby' }, 'other-engine'],
    ['is a standby with an invalid address', 200, { ...SELF, role: 'standby', follows: 'x y' }, 'other-engine'],
    [
      'has an instance with a line break',
      200,
      { role: 'active', works: true, pid: 1, instance: 'a\nb' },
      'other-engine',
    ],
    ['sends an answer that is too long', 200, ' '.repeat(100_000), 'other-engine'],
  ];
  for (const [what, status, answer, fault] of strange) {
    it(`is faulty when it ${what}`, async () => {
      expect((await probe(status, answer)).result).to.deep.include({ kind: 'faulty', fault });
    });
  }
});
