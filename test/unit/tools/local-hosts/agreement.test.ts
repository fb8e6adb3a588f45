import { expect } from 'chai';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { missingAgreement } from '../../../../tools/local-hosts/agreement.js';
import { PORTS } from '../../../../tools/local-hosts/free-ports.js';
import type { MonitorPlan } from '../../../../tools/local-hosts/monitor-process.js';

const ADDRESSES = ['127.0.42.1', '127.0.42.2', '127.0.42.3'];

describe('agreement of the monitors', () => {
  const servers: Server[] = [];

  afterEach(() => {
    for (const server of servers.splice(0)) server.close();
  });

  const serve = async (...answers: readonly unknown[]) => {
    for (const [place, answer] of answers.entries()) {
      const server = createServer((request, response) => {
        response.end(request.url === '/api/v1/groups/telemetry' ? JSON.stringify(answer) : '?');
      });
      servers.push(server.listen(PORTS.http, ADDRESSES[place]));
      await once(server, 'listening');
    }
    const all = { dir: '/x', group: 'telemetry', servers: ADDRESSES, monitors: ADDRESSES, downAfterMs: 1000 };
    const plans = ADDRESSES.map((address): MonitorPlan => ({ ...all, address }));
    return await missingAgreement(plans);
  };
  const healthy = { state: 'ok', master: '127.0.42.1', epoch: 3 };

  it('exists if all monitors report the same healthy state', async () => {
    expect(await serve(healthy, healthy, healthy)).to.equal(null);
  });

  it('is missing while one monitor does not answer', async () => {
    expect(await serve(healthy, healthy)).to.match(/^http:\/\/127\.0\.42\.3:8379\/.*ECONNREFUSED/);
  });

  it('is missing while one monitor names another master', async () => {
    expect(await serve(healthy, { ...healthy, master: '127.0.42.2' }, healthy)).to.equal(
      '127.0.42.1 reports "ok" with master 127.0.42.1 in epoch 3, but 127.0.42.2 reports "ok" with master 127.0.42.2 in epoch 3',
    );
  });

  it('is missing while a server has a problem, and the reasons are listed', async () => {
    const servers = [
      { server: '127.0.42.1', status: { kind: 'ok', text: 'ok' } },
      { server: '127.0.42.2', status: { kind: 'down', text: 'down (refused)' } },
    ];
    const group = { ...healthy, state: 'degraded', servers, notes: [{ kind: 'monitor-absent', text: 'Start it.' }] };
    expect(await serve(group, group, group)).to.equal(
      'the monitors report "degraded"; 127.0.42.2 is "down (refused)"; Start it.',
    );
  });

  it('is missing while one monitor is in another epoch', async () => {
    expect(await serve(healthy, healthy, { ...healthy, epoch: 4 })).to.contain('in epoch 4');
  });

  it('is missing while all monitors report a problem', async () => {
    const unhealthy = { ...healthy, state: 'degraded' };
    expect(await serve(unhealthy, unhealthy, unhealthy)).to.equal('the monitors report "degraded"');
  });

  it('is missing if a response is not a group document', async () => {
    expect(await serve({ error: 'x' }, healthy, healthy)).to.contain('returned 200 without a group document');
  });
});
