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

  const tell = async (...answers: readonly unknown[]) => {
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
  const well = { state: 'ok', master: '127.0.42.1', epoch: 3 };

  it('exists if all monitors show the same table without a problem', async () => {
    expect(await tell(well, well, well)).to.equal(null);
  });

  it('is missing while one monitor does not answer', async () => {
    expect(await tell(well, well)).to.match(/^http:\/\/127\.0\.42\.3:8379\/.*ECONNREFUSED/);
  });

  it('is missing while one monitor names another master', async () => {
    expect(await tell(well, { ...well, master: '127.0.42.2' }, well)).to.equal(
      '127.0.42.1 tells "ok" with master 127.0.42.1 in epoch 3, but 127.0.42.2 tells "ok" with master 127.0.42.2 in epoch 3',
    );
  });

  it('is missing while a server has a problem, and the reasons are listed', async () => {
    const servers = [
      { server: '127.0.42.1', status: { kind: 'ok', text: 'ok' } },
      { server: '127.0.42.2', status: { kind: 'down', text: 'down (refused)' } },
    ];
    const table = { ...well, state: 'degraded', servers, notes: [{ kind: 'monitor-absent', text: 'Start it.' }] };
    expect(await tell(table, table, table)).to.equal(
      'the monitors say "degraded"; 127.0.42.2 is "down (refused)"; Start it.',
    );
  });

  it('is missing while one monitor is in another epoch', async () => {
    expect(await tell(well, well, { ...well, epoch: 4 })).to.contain('in epoch 4');
  });

  it('is missing while all monitors report a problem', async () => {
    const unwell = { ...well, state: 'degraded' };
    expect(await tell(unwell, unwell, unwell)).to.equal('the monitors say "degraded"');
  });

  it('is missing if an answer is not a table', async () => {
    expect(await tell({ error: 'x' }, well, well)).to.contain('answers 200 without a table');
  });
});
