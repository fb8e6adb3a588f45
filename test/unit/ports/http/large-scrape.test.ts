import { expect } from 'chai';
import { ask, startHttpBed } from '../../../kit/monitor/http-bed.js';

describe('a scrape of thousands of groups', () => {
  it('arrives whole, although it exceeds the limit on buffered output', async () => {
    const metrics = 'quorate_epoch{group="cache"} 1\n'.repeat(300_000);
    const bed = await startHttpBed({ metricsText: () => metrics });
    const { status, text } = await ask(bed, '/metrics');
    await bed.server.close();
    expect([status, text.length, text === metrics]).to.deep.equal([200, metrics.length, true]);
  });
});
