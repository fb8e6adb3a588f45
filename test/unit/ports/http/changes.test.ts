import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import type { RefusalCode } from '../../../../src/texts/refusals.js';
import { DEFAULT_POLICY } from '../../../../src/config/cluster/access.js';
import { Access } from '../../../../src/ports/http/access.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { ask, type Ask } from '../../../kit/monitor/http-bed.js';
import { useHttpBed } from './use-http-bed.js';

const ORDER = '/api/v1/groups/telemetry/order';
const FAILOVER = '/api/v1/groups/telemetry/failover';
const order = { method: 'PUT', body: { order: ['10.0.0.6', '10.0.0.5:6379', '10.0.0.7'] } };
const REFUSALS: readonly (readonly [RefusalCode, number])[] = [
  ['E_UNKNOWN_SERVER', 400],
  ['E_DUPLICATE_SERVER', 400],
  ['E_MISSING_SERVER', 400],
  ['E_BUSY', 409],
  ['E_NO_REPLICA', 409],
  ['E_NOT_ELIGIBLE', 409],
  ['E_IS_MASTER', 409],
  ['E_NOT_READY', 409],
  ['E_NOT_MEMBER', 421],
  ['E_WATCH_ONLY', 409],
  ['E_ROLLED_BACK', 409],
  ['E_NO_QUORUM', 503],
  ['E_NO_MASTER', 503],
  ['E_TIMEOUT', 504],
];

const BAD_BODIES: readonly (readonly [string, Ask, number])[] = [
  ['no body', {}, 400],
  ['an empty body', { rawBody: '' }, 400],
  ['a body that is not UTF-8', { rawBody: Buffer.from([0x22, 0xff, 0x22]) }, 400],
  ['broken JSON', { rawBody: '{"order":' }, 400],
  ['a list', { body: [] }, 400],
  ['no order', { body: {} }, 400],
  ['an empty order', { body: { order: [] } }, 400],
  ['an order of numbers', { body: { order: [1] } }, 400],
  ['an order that is too long', { body: { order: Array.from({ length: 65 }, () => '10.0.0.5') } }, 400],
  ['an unknown field', { body: { order: ['10.0.0.5'], force: true } }, 400],
  ['another content type', { body: { order: ['10.0.0.5'] }, headers: { 'Content-Type': 'text/plain' } }, 400],
  ['a host name', { body: { order: ['ts02'] } }, 400],
  ['an unknown host', { body: { order: ['10.0.0.9'] } }, 400],
  ['a body that is too large', { rawBody: `"${'x'.repeat(70_000)}"` }, 413],
  ['a compressed body', { rawBody: '{}', headers: { 'Content-Encoding': 'gzip' } }, 415],
];

describe('changes over HTTP on a monitor without a secret', () => {
  const bed = useHttpBed();

  it('set the order, and fill in omitted ports', async () => {
    bed.supervisor.answer = { isDone: true, text: '10.0.0.6 is master now' };
    const { status, json } = await ask(bed, ORDER, order);
    expect([status, json]).to.deep.equal([200, { done: true, text: '10.0.0.6 is master now' }]);
    const expected = ['10.0.0.6:6379', '10.0.0.5:6379', '10.0.0.7:6379'].map(serverId);
    expect(bed.supervisor.requests).to.deep.equal([{ group: 'telemetry', change: { kind: 'order', order: expected } }]);
  });

  it('start a failover, without data loss unless the request accepts a loss', async () => {
    await ask(bed, FAILOVER, { method: 'POST', body: {} });
    await ask(bed, FAILOVER, { method: 'POST', body: { accept_loss_bytes: 512 } });
    expect(bed.supervisor.requests.map(({ change }) => change)).to.deep.equal([
      { kind: 'failover', acceptLossBytes: 0 },
      { kind: 'failover', acceptLossBytes: 512 },
    ]);
  });

  for (const [end, body] of [
    ['failover', ''],
    ['resume', '{"for":"30m"}'],
    ['notifications/test', '{"channel":"mail"}'],
    ['lost/x/drop', '{"force":true}'],
    ['pause', '{"for":"30m","reason":"two\\nlines"}'],
    ['resume?group=billing', '{}'],
  ] as const) {
    it(`refuse ${JSON.stringify(body)} at ${end}`, async () => {
      const { status, json } = await ask(bed, `/api/v1/groups/telemetry/${end}`, { method: 'POST', rawBody: body });
      expect([status, bed.supervisor.requests]).to.deep.equal([400, []]);
      expect(json).to.have.nested.property('error.code', 'E_USAGE');
    });
  }

  for (const loss of [-1, 0.5, '1', 1e300, null]) {
    it(`refuse ${JSON.stringify(loss)} as the accepted loss in bytes`, async () => {
      const { status } = await ask(bed, FAILOVER, { method: 'POST', body: { accept_loss_bytes: loss } });
      expect([status, bed.supervisor.requests]).to.deep.equal([400, []]);
    });
  }

  for (const [code, expected] of REFUSALS) {
    it(`return ${expected} for ${code}`, async () => {
      bed.supervisor.answer = { isDone: false, code, text: 'this is why' };
      const { status, json } = await ask(bed, ORDER, order);
      expect([status, json]).to.deep.equal([expected, { error: { code, message: 'this is why', hint: '' } }]);
    });
  }

  for (const [name, body, expected] of BAD_BODIES) {
    it(`return ${expected} for ${name}`, async () => {
      const { status, json } = await ask(bed, ORDER, { method: 'PUT', ...body });
      expect(status).to.equal(expected);
      expect(json).to.have.nested.property('error.hint').that.is.not.empty;
      expect(bed.supervisor.requests).to.deep.equal([]);
    });
  }

  it('return 404 for an unknown group', async () => {
    expect((await ask(bed, '/api/v1/groups/nope/order', order)).status).to.equal(404);
  });

  it('are refused if the request uses a foreign name for this host', async () => {
    const { status } = await ask(bed, ORDER, { ...order, headers: { Host: 'rebound.example:8379' } });
    expect([status, bed.supervisor.requests]).to.deep.equal([400, []]);
  });

  const open = new Access({
    secrets: () => [],
    policy: () => DEFAULT_POLICY,
    timers: systemTimers,
    nowUnixMs: Date.now,
  });

  it('are refused from a remote host, with a hint', () => {
    const request = {
      socket: { remoteAddress: '10.0.0.9', localAddress: '10.0.0.5' },
      headers: { host: '10.0.0.5' },
    };
    expect(() => open.authorize(request as never, 'admin'))
      .to.throw()
      .that.includes({ code: 'E_UNAUTHORIZED' })
      .and.has.property('hint')
      .that.includes('secret_file');
  });

  for (const [remoteAddress, localAddress] of [
    ['127.0.0.6', '127.0.0.5'],
    ['::1', '::1'],
    ['::ffff:10.0.0.5', '::ffff:10.0.0.5'],
    ['10.0.0.5', '10.0.0.5'],
  ]) {
    it(`treat ${remoteAddress} as local to ${localAddress}`, () => {
      const request = { socket: { remoteAddress, localAddress }, headers: { host: '[::1]:8379' } };
      expect(() => open.authorize(request as never, 'admin')).not.to.throw();
    });
  }
});
