import { expect } from 'chai';
import { waitFor } from '../../kit/wait-for.js';
import { Bed } from '../../kit/process/bed.js';

const CRASHED = 99;

describe('the leader of a failover', () => {
  let bed: Bed;

  // A fence gets a tenth of the lease. A monitor that has just restarted on a busy machine needs more than 100 ms.
  const start = async () => {
    bed = new Bed(51);
    await bed.start({ group: { lease: '4s' } });
  };

  beforeEach(start);
  afterEach(() => bed.close());

  /** Kills the master, and monitor 2 when it leads the failover. On a busy machine another monitor may lead. */
  const killBoth = async (point: string): Promise<boolean> => {
    await bed.redis(3, 'CONFIG', 'SET', 'replica-priority', '200');
    await waitFor('the priority in the table', async () => (await bed.document(2)).servers[2]?.priority === 200);
    expect(await bed.operator(2, 'SENTINEL', 'SIMULATE-FAILURE', point)).to.equal('OK');
    await bed.server(1).kill('SIGKILL');
    const died = bed.monitor(2).ended();
    const isSpared = Promise.any([2, 3].map((n) => bed.waitForMaster(n, 2))).then(() => null);
    const code = await Promise.race([died, isSpared]);
    if (code !== null) expect(code).to.equal(CRASHED);
    return code !== null;
  };

  for (const point of ['crash-after-election', 'crash-after-promotion']) {
    it(`is replaced when it dies: ${point}`, async () => {
      while (!(await killBoth(point))) await bed.close().then(start);
      // Before the promotion the other monitors may prefer a server whose monitor is alive.
      const successors = point === 'crash-after-election' ? [2, 3] : [2];
      const master = await Promise.any(successors.map(async (n) => bed.waitForMaster(n, 3).then(() => n)));
      await bed.monitor(2).restart();
      await bed.waitForMaster(master, 2);
      await bed.server(1).restart();
      await bed.settle();
      for (const n of [2, 3]) expect(await bed.redis(n, 'ROLE')).to.deep.include(n === master ? 'master' : 'slave');
    });
  }

  it('finishes a switchover that its former leader started', async () => {
    bed.monitor(1).kill('SIGKILL');
    const isGone = async () => (await bed.document(2)).monitors.some(({ is_live: isLive }) => !isLive);
    await waitFor('the loss of monitor 1, seen by monitor 2', isGone);
    await bed.waitForMaster(1, 2);
    const moved = await bed.ts(2, 'add', 'server', '127.0.51.3', '127.0.51.1', '127.0.51.2');
    expect(moved.code, moved.stderr).to.equal(0);
    await bed.monitor(1).restart();
    await bed.waitForMaster(3, 1);
    await bed.settle();
  });

  it('applies one of two concurrent server orders, and the refusal of the other names the first', async () => {
    const orders = [
      [2, '127.0.51.2', '127.0.51.1', '127.0.51.3'],
      [3, '127.0.51.3', '127.0.51.2', '127.0.51.1'],
    ] as const;
    const give = () => Promise.all(orders.map(([n, ...order]) => bed.ts(n, 'add', 'server', ...order)));
    let answers = await give();
    // On a busy machine the second order may arrive after the first one is complete: then both are applied.
    while (answers.every(({ code }) => code === 0)) {
      expect((await bed.ts(1, 'add', 'server', '127.0.51.1', '127.0.51.2', '127.0.51.3')).code).to.equal(0);
      await bed.settle();
      answers = await give();
    }
    const refused = answers.filter(({ code }) => code !== 0);
    expect(refused).to.have.length(1);
    expect(refused[0]?.stderr).to.include('E_BUSY');
    expect(refused[0]?.stderr).to.match(/another request is in progress: the order 127\.0\.51\./);
    await bed.settle();
  });
});
