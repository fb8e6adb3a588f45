import { createConnection, createServer } from 'node:net';
import { expect } from 'chai';
import { monitorId } from '../../../../sentinel/index.js';
import { nodeTcp } from '../../../../src/platform/endpoint/tcp.js';
import { AppError } from '../../../../src/platform/errors.js';
import { awaitingPort } from '../../../../src/ports/http/awaited-port.js';
import { listLog } from '../../../kit/list-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { ask } from '../../../kit/monitor/http-bed.js';
import { sampleMonitor, sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { refusal } from '../../../kit/refusal.js';
import { waitFor } from '../../../kit/wait-for.js';
import { errorOf, useHttpBed } from './use-http-bed.js';

describe('the HTTP server', () => {
  const bed = useHttpBed();

  it('lists the groups with their state', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), sampleSnapshot({ group: 'billing', hasQuorum: false })];
    const { status, json } = await ask(bed, '/api/v1/groups');
    expect(status).to.equal(200);
    expect(json).to.have.property('groups').with.length(2);
    expect(json).to.have.nested.property('groups[0].state', 'ok');
    expect(json).to.have.nested.property('groups[1].state', 'no-quorum');
  });

  it('never caches whether the host is safe to restart, however long the last check took', async () => {
    const { host } = bed.supervisor;
    const safe = host.check();
    host.check = () => {
      // Blocks the thread, as a busy machine does.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
      return safe;
    };
    expect((await ask(bed, '/api/v1/host')).json).to.include({ is_safe: true });
    host.check = () => ({ ...safe, is_safe: false });
    expect((await ask(bed, '/api/v1/host')).json).to.include({ is_safe: false });
  });

  it('shows one group as indented JSON that must not be cached', async () => {
    const { status, headers, json, text } = await ask(bed, '/api/v1/groups/telemetry');
    expect(status).to.equal(200);
    expect(headers['content-type']).to.equal('application/json; charset=utf-8');
    expect(headers['cache-control']).to.equal('no-store');
    expect(headers).not.to.have.any.keys('x-powered-by', 'etag');
    expect(json).to.include({ group: 'telemetry', engine: 'redis', master: '10.0.0.5', last_changed_seconds: 50 });
    expect(text).to.match(/^\{\n {2}"group": "telemetry",\n/);
  });

  it('lists the known groups in the response to an unknown group', async () => {
    const { status, json } = await ask(bed, '/api/v1/groups/nope');
    expect(status).to.equal(404);
    expect(json).to.deep.equal({
      error: { code: 'E_UNKNOWN_GROUP', message: 'there is no group "nope"', hint: 'The groups are telemetry.' },
    });
  });

  it('lists the known paths in the response to an unknown path', async () => {
    const error = errorOf(await ask(bed, '/nope'));
    expect(error).to.include({ status: 404, code: 'E_USAGE' });
    expect(error.hint).to.include('PUT /api/v1/groups/:name/order');
  });

  it('names the allowed method when it rejects another', async () => {
    const { status, headers, json } = await ask(bed, '/healthz', { method: 'DELETE' });
    expect([status, headers['allow']]).to.deep.equal([405, 'GET']);
    expect(json).to.have.nested.property('error.message', 'method DELETE is not allowed');
  });

  it('returns 400 for a path that cannot be decoded', async () => {
    expect(errorOf(await ask(bed, '/api/v1/groups/%ff'))).to.include({ status: 400, code: 'E_USAGE' });
  });

  it('is healthy while this monitor can vote, whatever the state of the others', async () => {
    const others = sampleMonitor({
      monitor: monitorId('10.0.0.6:26379'),
      isLive: false,
      muted: { kind: 'diskFailed', reason: 'disk full' },
    });
    bed.supervisor.snapshots = [
      sampleSnapshot({ monitors: [sampleMonitor({ isSelf: true }), others], hasQuorum: false }),
    ];
    const { status, json } = await ask(bed, '/healthz');
    expect([status, json]).to.deep.equal([200, { status: 'ok', reasons: [] }]);
  });

  it('is not healthy while this monitor cannot vote', async () => {
    bed.supervisor.snapshots = [
      sampleSnapshot({
        monitors: [sampleMonitor({ isSelf: true, muted: { kind: 'diskFailed', reason: 'the disk is full' } })],
      }),
    ];
    const { status, json } = await ask(bed, '/healthz');
    expect([status, json]).to.deep.equal([503, { status: 'failing', reasons: ['telemetry: the disk is full'] }]);
  });

  for (const path of ['/api/v1/groups', '/api/v1/groups/telemetry']) {
    it(`returns 503 for ${path} during startup, not an empty list of groups`, async () => {
      bed.supervisor.snapshot = () => undefined;
      const hint = 'Try again shortly, or use another monitor.';
      expect(errorOf(await ask(bed, path))).to.include({ status: 503, code: 'E_STARTING', hint });
    });
  }

  it('sends the metrics with their own content type', async () => {
    const { status, headers, text } = await ask(bed, '/metrics');
    expect([status, headers['content-type'], text]).to.deep.equal([
      200,
      'text/plain; version=0.0.4; charset=utf-8',
      'up 1\n',
    ]);
  });

  it('sends a scrape of thousands of groups whole, although it exceeds the limit on buffered output', async () => {
    const metrics = 'quorate_epoch{group="cache"} 1\n'.repeat(300_000);
    await bed.restart({ metricsText: () => metrics, isThrottled: true });
    const { status, text } = await ask(bed, '/metrics');
    expect([status, text.length, text === metrics]).to.deep.equal([200, metrics.length, true]);
  });

  it('hides the details of an internal error from the client, and logs them', async () => {
    bed.supervisor.snapshot = () => {
      throw new Error('at /secret/path');
    };
    const { status, text, json } = await ask(bed, '/api/v1/groups/telemetry');
    expect(status).to.equal(500);
    expect(json).to.have.nested.property('error.code', 'E_INTERNAL');
    expect(text).not.to.include('secret');
    expect(bed.logged).to.have.length(1);
  });

  it('rejects with E_PORT_IN_USE when the port is taken', async () => {
    const error = await refusal(bed.startOther({ port: bed.server.port }));
    expect(error.code).to.equal('E_PORT_IN_USE');
    expect(error.message).to.include(`HTTP port in use: 127.0.0.1:${bed.server.port}`);
  });

  it('takes an awaited port as soon as it is free', async () => {
    const [other, timers, lines] = [await bed.startOther({}), createManualTimers(), [] as string[]];
    const { port } = other.server;
    const server = createServer();
    const listen = () =>
      nodeTcp.listen(server, { host: other.host, port }).catch(() => {
        throw new AppError('E_PORT_IN_USE', 'in use');
      });
    const changes: boolean[] = [];
    const options = {
      timers,
      log: listLog(lines),
      onChange: (_: number, isAwaited: boolean) => changes.push(isAwaited),
    };
    const awaited = awaitingPort({ port, listen, close: async () => void server.close() }, options);
    await awaited.listen();
    timers.advance(100);
    await waitFor('another attempt', () => timers.waiting().length === 1);
    expect(server.listenerCount('listening')).to.equal(0);
    await other.server.close();
    timers.advance(100);
    await awaited.close();
    expect(lines).to.deep.equal(['warn: port in use: waiting until it is free', 'info: port taken over']);
    expect(changes).to.deep.equal([true, false]);
  });

  it('rejects with E_LISTEN when the address does not belong to this host', async () => {
    const error = await refusal(bed.startOther({ host: '192.0.2.1' }));
    expect(error.code).to.equal('E_LISTEN');
    expect(error.message).to.include('cannot listen for HTTP on 192.0.2.1:0');
  });

  it('closes despite an open connection, and can be closed twice', async () => {
    const { server } = bed;
    const socket = createConnection({ host: '127.0.0.1', port: server.port });
    await new Promise((resolve) => socket.once('connect', resolve));
    const ended = new Promise((resolve) => socket.once('close', resolve));
    await server.close();
    await ended;
    await server.close();
  });
});
