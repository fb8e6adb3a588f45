import { expect } from 'chai';
import { forecast, previewOf } from '../../../../sentinel/index.js';
import { twoFailovers } from '../../events/history/entries.js';
import { Lab, S } from '../../../kit/worlds/lab.js';
import { ask } from '../../../kit/monitor/http-bed.js';
import { errorOf, useHttpBed } from './use-http-bed.js';

const WHY = '/api/v1/groups/telemetry/why';
const PREVIEW = '/api/v1/groups/telemetry/preview';

describe('the forecasts over HTTP', () => {
  const bed = useHttpBed();

  it('explain why the master changed, who would take over, and how long that may take', async () => {
    const { state } = Lab.healthy();
    bed.supervisor.forecast = () => forecast(state);
    bed.supervisor.events = twoFailovers;
    const { json } = await ask(bed, WHY);
    expect(json).to.include({ group: 'telemetry', monitor: '10.0.0.5:26379', elected_by: 'monitors' });
    expect(json).to.have.nested.property('history[0].event', 'master-changed');
    expect(json).to.have.nested.property('servers[1].text', 'would take over');
    expect(json).to.have.nested.property('hosts[0].kind', 'master-replaced');
    expect(json).to.have.nested.property('hosts[0].host', '10.0.0.5');
    expect(json).to.have.nested.property('budget[0].phase', 'detect');
    expect(json).to.have.nested.property('budget[2].last_ms').that.is.above(0);
  });

  it('are empty for a watched group', async () => {
    const { json } = await ask(bed, WHY);
    expect(json).to.include({ elected_by: 'servers' });
    expect(json).to.deep.include({ history: [], servers: [], hosts: [], budget: [] });
  });

  it('preview a change without side effects', async () => {
    const { state } = Lab.healthy({ self: 5 });
    bed.supervisor.preview = (_group, change) => previewOf(state, change);
    const best = await ask(bed, PREVIEW);
    expect(best.json).to.deep.include({ kind: 'switchover', former: S(5), master: S(6) });
    const chosen = await ask(bed, `${PREVIEW}?order=10.0.0.7,10.0.0.5,10.0.0.6:6379`);
    expect(chosen.json).to.deep.include({ kind: 'switchover', former: S(5), master: S(7) });
    const settled = await ask(bed, `${PREVIEW}?order=10.0.0.5,10.0.0.6,10.0.0.7`);
    expect(settled.json).to.deep.include({ kind: 'order-set', is_new: false });
    expect(bed.supervisor.requests).to.deep.equal([]);
  });

  for (const [query, status, code] of [
    ['', 503, 'E_NO_MASTER'],
    ['?accept_loss_bytes=1e3', 400, 'E_USAGE'],
    ['?accept_loss_bytes=-1', 400, 'E_USAGE'],
    ['?order=', 400, 'E_HOST_NAME'],
    ['?order=ts02', 400, 'E_UNKNOWN_SERVER'],
    ['?order=10.0.0.9', 400, 'E_UNKNOWN_SERVER'],
  ] as const) {
    it(`refuse the preview "${query}" with ${code}, as they would refuse the change`, async () => {
      expect(errorOf(await ask(bed, PREVIEW + query))).to.include({ status, code });
    });
  }
});
