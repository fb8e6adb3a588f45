import { expect } from 'chai';
import { digestOf, signRequest } from '../../../../src/api/signature.js';
import { sampleCheck } from '../../../kit/monitor/sample-diagnosis.js';
import { ask } from '../../../kit/monitor/http-bed.js';
import { nonceOf, useHttpBed } from './use-http-bed.js';

const SECRET = 'correct horse battery';
const PATH = '/api/v1/diagnosis';

describe('the diagnosis of a monitor', () => {
  const bed = useHttpBed({ secret: SECRET });

  it('serves the check of a group without authorization', async () => {
    const { status, json } = await ask(bed, '/api/v1/groups/telemetry/check');
    expect([status, json]).to.deep.equal([200, sampleCheck('10.0.0.5')]);
    expect((await ask(bed, '/api/v1/groups/other/check')).status).to.equal(404);
  });

  it('serves the configuration and log only to authorized clients, and audits them', async () => {
    expect((await ask(bed, PATH)).status).to.equal(403);
    const nonce = await nonceOf(bed);
    const request = { method: 'GET', path: PATH, monitor: bed.address, nonce, user: 'alice', digest: digestOf('') };
    const reply = await ask(bed, PATH, { headers: { Authorization: signRequest(request, [SECRET]) } });
    expect(reply.json).to.have.keys('monitor', 'version', 'started_at', 'configuration', 'log');
    const known = bed.reception.entries.map(({ by, user, group, outcome }) => ({ by, user, group, outcome }));
    expect(known).to.deep.equal([
      { by: null, user: undefined, group: null, outcome: 'E_UNAUTHORIZED' },
      { by: 'secret', user: 'alice', group: null, outcome: 'done' },
    ]);
  });
});
