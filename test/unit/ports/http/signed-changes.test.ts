import { createHash, createHmac } from 'node:crypto';
import { expect } from 'chai';
import { digestOf, signRequest } from '../../../../src/api/signature.js';
import type { SignedRequest } from '../../../../src/api/signed-request.js';
import { readText } from '../../../kit/source/source-tree.js';
import { ask, type Reply } from '../../../kit/monitor/http-bed.js';
import { errorOf, nonceOf, useHttpBed } from './use-http-bed.js';

const ORDER = '/api/v1/groups/telemetry/order';
const SECRET = 'correct horse battery';
const BODY = JSON.stringify({ order: ['10.0.0.6', '10.0.0.5:6379', '10.0.0.7'] });

describe('changes on a monitor with a secret', () => {
  const bed = useHttpBed({ secret: [SECRET, 'the secret before that'] });

  /** Signs a valid request, with optional overrides. */
  const sign = async (change: Partial<SignedRequest> = {}, secrets: readonly string[] = [SECRET]): Promise<string> => {
    const request = { method: 'PUT', path: ORDER, monitor: bed.address, user: 'alice', digest: digestOf(BODY) };
    return signRequest({ ...request, nonce: change.nonce ?? (await nonceOf(bed)), ...change }, secrets);
  };
  const send = (authorization: string, { path = ORDER, rawBody = BODY } = {}): Promise<Reply> =>
    ask(bed, path, { method: 'PUT', rawBody, headers: { Authorization: authorization } });
  const expectRefused = (reply: Reply, why: RegExp): void => {
    expect(errorOf(reply)).to.include({ status: 403, code: 'E_UNAUTHORIZED' });
    expect(errorOf(reply).message).to.match(why);
    expect(bed.supervisor.requests).to.deep.equal([]);
  };

  it("are accepted if one of several signatures matches one of the monitor's secrets", async () => {
    expect((await send(await sign())).status).to.equal(200);
    expect((await send(await sign({}, ['a newer secret yet', 'the secret before that']))).status).to.equal(200);
    expect(bed.supervisor.requests).to.have.length(2);
  });

  it('are accepted only once per signature', async () => {
    const authorization = await sign();
    expect((await send(authorization)).status).to.equal(200);
    bed.supervisor.requests.length = 0;
    expectRefused(await send(authorization), /nonce is unknown, expired or already used/);
  });

  it('are refused if they were signed for another monitor', async () => {
    const { address: monitor } = await bed.startOther({ host: '127.72.5.2' });
    expectRefused(await send(await sign({ monitor })), /signature does not match/);
  });

  it('are refused with the nonce of another monitor, or with a forged one', async () => {
    const other = await bed.startOther({ host: '127.72.5.2', secret: SECRET });
    for (const nonce of [await nonceOf(other), `9.${'a'.repeat(32)}.${'b'.repeat(32)}`, 'x']) {
      expectRefused(await send(await sign({ nonce })), /nonce is unknown, expired or already used/);
    }
  });

  it('are refused if any part was changed after signing', async () => {
    expectRefused(await send(await sign(), { rawBody: BODY.replace('10.0.0.6', '10.0.0.7') }), /body does not match/);
    expectRefused(
      await send(await sign(), { path: ORDER.replace('telemetry', 'billing') }),
      /signature does not match/,
    );
    expectRefused(await send((await sign()).replace('alice', 'bob')), /signature does not match/);
    const stripped = await send(await sign(), { rawBody: '' });
    expect([stripped.status >= 400, bed.supervisor.requests]).to.deep.equal([true, []]);
  });

  const STRANGE: readonly [string, string][] = [
    ['no signature', ''],
    ['a bearer token', `Bearer ${'a'.repeat(64)}`],
    ['the secret itself', `Quorate ${SECRET}`],
    ['another scheme', 'Basic YTpi'],
  ];
  for (const [what, authorization] of STRANGE) {
    it(`are refused with ${what}, even from the local host`, async () => {
      expectRefused(await send(authorization), /must be signed with the cluster secret/);
    });
  }

  it('are accepted from a program that follows the documentation', async () => {
    const [nonce, digest] = [await nonceOf(bed), createHash('sha256').update(BODY).digest('hex')];
    const text = ['quorate request', 'PUT', ORDER, bed.address, nonce, 'bob', digest].join('\n');
    const signature = createHmac('sha256', SECRET).update(text).digest('hex');
    const shown = readText('docs/reference/http.md').match(/^Authorization: (.*)$/m)?.[1] ?? '';
    const values: Record<string, string> = { NONCE: nonce, USER: 'bob', DIGEST: digest, SIGNATURE: signature };
    const authorization = shown.replaceAll(/[A-Z]{4,}/g, (name) => values[name] ?? name);
    expect((await send(authorization)).status).to.equal(200);
  });

  it('are refused if another secret signed them', async () => {
    expectRefused(await send(await sign({}, ['wrong horse battery'])), /signature does not match/);
  });

  it('need a signature, but reading needs none', async () => {
    expectRefused(await ask(bed, ORDER, { method: 'PUT', rawBody: BODY }), /must be signed/);
    expect((await ask(bed, '/api/v1/groups')).status).to.equal(200);
  });
});
