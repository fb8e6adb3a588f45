import { expect } from 'chai';
import type { ErrorDocument } from '../../../../src/api/error.js';
import { digestOf, generateKey, signWithKey } from '../../../../src/api/signature.js';
import { keyText, type PrivateKey } from '../../../../src/api/signed-request.js';
import { ROUTES } from '../../../../src/ports/http/routes.js';
import { accessKeyOf } from '../../../kit/monitor/access-key.js';
import { ask, type Reply } from '../../../kit/monitor/http-bed.js';
import { NOW_UNIX_MS } from '../../../kit/monitor/sample-snapshot.js';
import { audited } from '../../../kit/monitor/reception.js';
import { nonceOf, useHttpBed } from './use-http-bed.js';

const GROUP = '/api/v1/groups/telemetry';
const [READER, OPERATOR, ADMIN] = [generateKey('reader'), generateKey('on_call'), generateKey('boss')];
const EXPIRED = generateKey('former');

describe('a monitor with access keys that denies anonymous reads', () => {
  const bed = useHttpBed({ secret: 'correct horse battery' });

  beforeEach(() => {
    const keys = [
      accessKeyOf(READER, 'read'),
      accessKeyOf(OPERATOR, 'operate', NOW_UNIX_MS + 1),
      accessKeyOf(ADMIN, 'admin'),
      accessKeyOf(EXPIRED, 'read', NOW_UNIX_MS),
    ];
    bed.supervisor.policy = { anonymous: 'deny', keys };
  });

  async function sign(key: PrivateKey, method: string, path: string, body = ''): Promise<string> {
    const nonce = await nonceOf(bed);
    return signWithKey({ method, path, monitor: bed.address, nonce, user: 'alice', digest: digestOf(body) }, key);
  }
  const post = (Authorization: string, path: string, body: object = {}, method = 'POST') =>
    ask(bed, path, { method, body, headers: { Authorization } });
  const send = async (key: PrivateKey, path: string, body: object = {}, method = 'POST') =>
    post(await sign(key, method, path, JSON.stringify(body)), path, body, method);
  const scrape = (key: PrivateKey) => ask(bed, '/metrics', { headers: { Authorization: `Bearer ${keyText(key)}` } });
  const refusalOf = ({ status, json }: Reply) => (status === 403 ? (json as ErrorDocument).error.message : 'allowed');
  const concrete = (path: string) => path.replace(':name', 'telemetry').replace(':id', 'x');

  it('serves only the page, nonces, its health, the probes and joins without credentials', async () => {
    const open: string[] = [];
    for (const { method, path } of ROUTES)
      if ((await ask(bed, concrete(path), { method })).status !== 403) open.push(path);
    expect(open).to.deep.equal(['/', '/page/:version/*name', '/api/v1/join', '/api/v1/nonce', '/healthz']);
    expect((await ask(bed, '/liveness')).status).to.equal(200);
    expect((await ask(bed, '/metrics', { method: 'HEAD' })).status).to.equal(403);
  });

  it('allows each role its changes and no others', async () => {
    // A join needs a token, and no role.
    const changes = ROUTES.filter(({ method, path }) => method !== 'GET' && path !== '/api/v1/join');
    const allowedTo = async (key: PrivateKey) => {
      const allowed: string[] = [];
      for (const { method, path } of changes)
        if ((await send(key, concrete(path), {}, method)).status !== 403) allowed.push(concrete(path));
      return allowed;
    };
    expect(await allowedTo(READER)).to.deep.equal([]);
    const inGroup = ['order', 'failover', 'pause', 'resume', 'notifications/test', 'jobs/start'];
    expect(await allowedTo(OPERATOR)).to.have.members([
      ...inGroup.map((path) => `${GROUP}/${path}`),
      ...['submit', 'x/cancel', 'x/continue'].map((path) => `/api/v1/operations/${path}`),
    ]);
    expect(await allowedTo(ADMIN)).to.have.length(changes.length);
  });

  it('lets only an administrator accept data loss', async () => {
    for (const body of [{ force: '10.0.0.6' }, { accept_loss_bytes: 1 }]) {
      expect(refusalOf(await send(OPERATOR, `${GROUP}/failover`, body))).to.include('needs the role admin');
      expect((await send(ADMIN, `${GROUP}/failover`, body)).status).to.equal(200);
    }
    expect(bed.supervisor.requests).to.have.length(2);
  });

  it('lets nobody start the jobs that replace data, which are steps of operations', async () => {
    for (const kind of ['prepare', 'save', 'load', 'reinit', 'restart'])
      expect((await send(ADMIN, `${GROUP}/jobs/start`, { kind })).status).to.equal(400);
  });

  it('audits the name of a key only if its holder has signed', async () => {
    for (const key of [OPERATOR, READER, generateKey('boss')]) await send(key, `${GROUP}/resume`);
    expect(audited(bed.reception, 'by', 'key', 'outcome')).to.deep.equal([
      ['key', 'on_call', 'done'],
      [null, 'reader', 'E_UNAUTHORIZED'],
      [null, undefined, 'E_UNAUTHORIZED'],
    ]);
  });

  it('refuses a signature that is replayed, or used with another path, body or key', async () => {
    const path = `${GROUP}/failover`;
    const used = await sign(OPERATOR, 'POST', path, '{}');
    expect((await post(used, path)).status).to.equal(200);
    expect(refusalOf(await post(used, path))).to.include('already used');
    const fresh = await sign(OPERATOR, 'POST', path, '{}');
    expect(refusalOf(await post(fresh, `${GROUP}/resume`))).to.include('signature does not match');
    expect(refusalOf(await post(fresh.replace('on_call', 'boss'), path))).to.include('signature does not match');
    expect(refusalOf(await post(fresh.replace(/.{7}"$/, '"'), path))).to.include('signature does not match');
    expect(refusalOf(await post(fresh, path, { planned: true }))).to.include('body does not match');
    expect(bed.supervisor.requests).to.have.length(1);
  });

  it('accepts as a bearer token only a valid read key, and only for reading', async () => {
    expect((await scrape(READER)).text).to.equal('up 1\n');
    expect(refusalOf(await scrape(ADMIN))).to.include('only a key with the role read');
    expect(refusalOf(await scrape(EXPIRED))).to.include('expired at');
    expect(refusalOf(await scrape(generateKey('nobody')))).to.include('unknown or has been revoked');
    const stored = { name: 'reader', seed: accessKeyOf(READER, 'read').publicKey };
    expect(refusalOf(await scrape(stored))).to.include('does not match');
    for (const key of [READER, ADMIN])
      expect((await post(`Bearer ${keyText(key)}`, `${GROUP}/resume`)).status).to.equal(403);
  });

  it('ends an event stream when its key is revoked', async () => {
    const signed = encodeURIComponent(await sign(READER, 'GET', '/api/v1/live'));
    const stream = await fetch(`http://${bed.host}:${bed.server.port}/api/v1/live?authorization=${signed}`);
    expect(stream.status).to.equal(200);
    expect((await send(ADMIN, '/api/v1/keys/revoke', { name: 'reader' })).status).to.equal(200);
    expect(await stream.text().catch(() => 'ended')).to.equal('ended');
  });

  it('refuses to replace a key, or to revoke one that does not exist', async () => {
    const before = bed.supervisor.policy;
    const body = { name: 'boss', role: 'read', public_key: 'a'.repeat(64) };
    expect((await send(ADMIN, '/api/v1/keys/create', body)).text).to.include('already exists');
    expect((await send(ADMIN, '/api/v1/keys/revoke', { name: 'bos' })).text).to.include('there is no access key');
    expect(bed.supervisor.policy).to.equal(before);
  });
});
