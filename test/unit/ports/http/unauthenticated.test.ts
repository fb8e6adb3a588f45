import { createConnection, type Socket } from 'node:net';
import { expect } from 'chai';
import { localHostNames } from '../../../../src/ports/http/host-names.js';
import { AppError } from '../../../../src/platform/errors.js';
import { invitationBody, joinBody } from '../../../../src/ports/http/requests.js';
import { ROUTES } from '../../../../src/ports/http/routes.js';
import { entry } from '../../events/history/entries.js';
import { waitFor } from '../../../kit/wait-for.js';
import { ask, sendBytes } from '../../../kit/monitor/http-bed.js';
import { audited } from '../../../kit/monitor/reception.js';
import { errorOf, useHttpBed } from './use-http-bed.js';

const secret = 'correct horse battery';
const sampleEvent = entry(5, 1).event;

describe('an unauthenticated client on the HTTP port', () => {
  const bed = useHttpBed({ secret });
  const sockets: Socket[] = [];
  afterEach(() => sockets.splice(0).forEach((socket) => socket.destroy()));

  const connect = (localAddress: string, text: string) => {
    const socket = createConnection({ host: bed.host, port: bed.server.port, localAddress });
    sockets.push(socket.on('error', () => undefined));
    socket.write(text);
    return socket;
  };

  for (const name of [
    '127.0.0.1',
    '[::1]',
    'localhost',
    'ts01',
    'TS01.example.org',
    'ts01.example.org.',
    'quorate.local',
  ]) {
    it(`may use the name ${name} for the monitor`, async () => {
      const { status } = await ask(bed, '/api/v1/groups', { headers: { Host: `${name}:8379` } });
      expect(status).to.equal(200);
    });
  }

  it('can only check health if it uses a foreign host name', async () => {
    const headers = { Host: 'rebound.example:8379' };
    const error = errorOf(await ask(bed, '/api/v1/groups', { headers }));
    expect(error).to.include({ status: 400, code: 'E_HOST_NAME' });
    expect(error.hint).to.include('monitor.http_names');
    expect((await ask(bed, '/metrics', { headers })).status).to.equal(400);
    expect((await ask(bed, '/healthz', { headers })).status).to.equal(200);
  });

  it('must send changes with a JSON body, even an empty one', async () => {
    await bed.restart();
    for (const body of [{}, { rawBody: '{}', headers: { 'Content-Type': 'text/plain' } }, { body: [] }]) {
      const { status } = await ask(bed, '/api/v1/groups/telemetry/lost/x/drop', { method: 'POST', ...body });
      expect(status).to.equal(400);
    }
    const { status } = await ask(bed, '/api/v1/groups/telemetry/lost/x/drop', { method: 'POST', body: {} });
    expect(status).to.equal(404);
  });

  it('is audited when it requests a change, as is an authorized client', async () => {
    await ask(bed, '/api/v1/groups/telemetry/failover', { method: 'POST', body: {} });
    await ask(bed, '/api/v1/groups');
    const open = await bed.startOther();
    await ask(open, '/api/v1/groups/telemetry/failover', {
      method: 'POST',
      body: { accept_loss_bytes: 1 },
      headers: { 'Quorate-User': 'J%C3%BCrgen' },
    });
    const shown = [bed, open].flatMap(({ reception }) => audited(reception, 'by', 'request', 'args', 'outcome'));
    const request = 'POST /api/v1/groups/telemetry/failover';
    expect(shown).to.deep.equal([
      [null, request, '', 'E_UNAUTHORIZED'],
      ['local', request, '{"accept_loss_bytes":1}', 'done'],
    ]);
    expect(bed.reception.entries[0]).to.include({ port: 'HTTP', group: 'telemetry' });
    expect(open.reception.entries[0]).to.include({ user: 'Jürgen' });
  });

  it('is audited for a join, whose token authorizes it, and no key of an invitation is logged', async () => {
    const open = await bed.startOther();
    for (const [path, { example }] of Object.entries({ join: joinBody, invitations: invitationBody }))
      await ask(open, `/api/v1/${path}`, { method: 'POST', body: JSON.parse(example) as object });
    open.supervisor.joining.respond = () => Promise.reject(new AppError('E_TOKEN', 'unknown'));
    await ask(open, '/api/v1/join', { method: 'POST', body: JSON.parse(joinBody.example) as object });
    const { entries } = open.reception;
    expect(entries.map(({ by, outcome }) => `${by} ${outcome}`)).to.deep.equal([
      'token done',
      'local done',
      'null E_TOKEN',
    ]);
    expect(JSON.stringify(entries)).not.to.include('5e'.repeat(32));
  });

  for (const { method, path } of ROUTES.filter((route) => route.method !== 'GET' && route.path !== '/api/v1/join')) {
    const asked = path.replace(':name', 'telemetry').replace(':id', 'x');
    it(`is audited for ${method} ${path}, whatever the reason for refusal`, async () => {
      const foreign = { Host: 'rebound.example:8379' };
      await ask(bed, asked, { method, body: {} });
      await ask(bed, asked, { method, body: {}, headers: foreign });
      await ask(bed, `${asked}?nope=1`, { method, body: {} });
      const group = path.includes(':name') ? 'telemetry' : null;
      expect(audited(bed.reception, 'by', 'request', 'group', 'outcome')).to.deep.equal(
        ['E_UNAUTHORIZED', 'E_HOST_NAME', 'E_USAGE'].map((code) => [null, `${method} ${asked}`, group, code]),
      );
    });

    it(`is audited for ${method} ${path} when it is authorized`, async () => {
      const open = await bed.startOther();
      await ask(open, asked, { method, body: {} });
      expect(audited(open.reception, 'by', 'request')).to.deep.equal([['local', `${method} ${asked}`]]);
    });
  }

  it('gets the responses to pipelined requests in order', async () => {
    const requests = ['/healthz', '/nope', '/metrics'].map((path) => `GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
    const answer = await sendBytes(bed, [Buffer.from(requests.join(''))]);
    expect(answer.match(/HTTP\/1\.1 \d+/g)).to.deep.equal(['HTTP/1.1 200', 'HTTP/1.1 404', 'HTTP/1.1 200']);
  });

  describe('that does not read its responses', () => {
    const EVENTS = '/api/v1/groups/telemetry/events?limit=1000';
    const get = `GET ${EVENTS} HTTP/1.1\r\nHost: a\r\n\r\n`;
    /** Each response has 1000 such events, which exceeds the kernel buffers. */
    const tellEvents = (characters: number) => {
      let asked = 0;
      const event = { ...sampleEvent, text: 'x'.repeat(characters) };
      const events = Array.from({ length: 1200 }, () => event);
      bed.supervisor.events = () => {
        asked += 1;
        return events;
      };
      return () => asked;
    };

    it('is disconnected when too much output is buffered', async () => {
      tellEvents(20_000);
      connect('127.71.3.1', get).pause();
      await waitFor('the limit', () => bed.reception.limits.counts().get('memory') === 1);
      expect((await ask(bed, '/healthz', { from: '127.71.3.2' })).status).to.equal(200);
    });

    it('gets no further response until it has read the previous one', async () => {
      const asked = tellEvents(6000);
      const socket = connect('127.71.3.1', get.repeat(3)).pause();
      await waitFor('the first answer', () => asked() === 1);
      for (let n = 0; n < 5; n += 1) await ask(bed, '/healthz', { from: '127.71.3.2' });
      expect(asked()).to.equal(1);
      socket.resume();
      await waitFor('the other answers', () => asked() === 3);
    });
  });

  it('gets at most 1000 events in one response', async () => {
    bed.supervisor.events = () => Array.from({ length: 1200 }, () => sampleEvent);
    const { json } = await ask(bed, '/api/v1/groups/telemetry/events?limit=4000');
    expect(json).to.have.property('events').with.length(1000);
  });

  it('does not delay other clients with thousands of requests in one packet', async () => {
    await bed.restart({ secret, isThrottled: true });
    let answered = 0;
    const count = (text: Buffer): void => void (answered += String(text).split('HTTP/1.1 ').length - 1);
    for (let n = 0; n < 20; n += 1)
      connect('127.71.1.1', 'GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(1500)).on('data', count);
    const answeredMeanwhile: number[] = [];
    for (let n = 0; n < 30; n += 1) {
      const before = answered;
      expect((await ask(bed, '/healthz', { from: '127.71.1.2' })).status).to.equal(200);
      answeredMeanwhile.push(answered - before);
    }
    expect(answeredMeanwhile.toSorted((a, b) => a - b)[15]).to.be.below(10);
  });

  it('gets a busy error if its request is not scheduled in time', async () => {
    const busy = await bed.startOther({ scheduler: { schedule: () => undefined, close: () => undefined } });
    const { status } = await ask(busy, '/healthz');
    expect(status).to.equal(503);
    expect(busy.reception.limits.counts().get('unfinished_request') ?? 0).to.equal(0);
  });

  it('cannot lock out other clients with headers that never end', async () => {
    await bed.restart({ secret, isThrottled: true });
    for (let n = 0; n < 700; n += 1) connect(`127.71.1.${1 + (n % 20)}`, 'GET /healthz HTTP/1.1\r\nHost:');
    expect((await ask(bed, '/healthz', { from: '127.71.2.1' })).status).to.equal(200);
    expect((await ask(bed, '/metrics', { from: '127.71.1.1' })).status).to.equal(200);
    expect(bed.reception.limits.counts().get('connections')).to.be.above(100);
    const areGone = () => sockets.every(({ destroyed }) => destroyed);
    for (const socket of sockets) socket.resume();
    await waitFor('all half heads to be ended', areGone);
    expect(bed.reception.limits.counts().get('unfinished_request')).to.be.above(100);
  });
});

describe('the names of a host', () => {
  it('are its host name, and its short name in each search domain', () => {
    const resolvConf =
      '# search no.example\nnameserver 10.0.0.1\nsearch  prod.example.org example.org\ndomain old.example\n';
    expect(localHostNames('ts01', resolvConf)).to.deep.equal([
      'ts01',
      'ts01.prod.example.org',
      'ts01.example.org',
      'ts01.old.example',
    ]);
    expect(localHostNames('ts01.example.net', '')).to.deep.equal(['ts01.example.net']);
  });
});
