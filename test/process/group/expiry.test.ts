import { expect } from 'chai';
import { Bed } from '../../kit/process/bed.js';
import { successorOf } from '../../kit/process/successor.js';
import { waitForEqual } from '../../kit/servers/diverged-writes.js';
import { waitFor } from '../../kit/wait-for.js';

const SESSIONS = "for i = 1, 50000 do redis.call('SET', 'session:' .. i, 'x', 'PX', 4000) end";

describe('a master whose keys expire while it is restarted', function () {
  this.timeout(90_000);
  let bed: Bed;

  before(async () => {
    bed = new Bed(172);
    await bed.start({ group: { down_after: '3s' } });
  });
  after(() => bed.close());

  it('rejoins without an entry in lost and found, although the deletions overrun its backlog', async () => {
    const master = bed.server(1);
    await master.cli('SET', 'kept', 'x');
    await master.cli('EVAL', SESSIONS, '0');
    await master.cli('SAVE');
    for (const n of [2, 3]) await waitForEqual(master, bed.server(n));
    await master.kill('SIGKILL');
    const successor = bed.server(await successorOf(bed, 1, [2]));
    await waitFor('the expiry', async () => (await successor.cli('DBSIZE')) === '1', 30_000);
    await master.restart();
    await bed.settle();
    expect(bed.log(1)).not.to.include('saving diverged writes');
  });
});
