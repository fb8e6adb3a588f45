import { expect } from 'chai';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { PORTS } from '../../../tools/local-hosts/free-ports.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { Bed } from '../../kit/process/bed.js';
import { GROUP } from '../../kit/process/site.js';

/** redis-py (4.3, `discover_master`) asks for all masters, and uses the one of its group unless it is down. */
async function discoverMaster(bed: Bed, seenBy: number): Promise<string | null> {
  const masters = (await bed.sentinel(seenBy, 'SENTINEL', 'MASTERS')) as string[][];
  for (const flat of masters) {
    const names = flat.filter((_, place) => place % 2 === 0);
    const state = Object.fromEntries(names.map((name, place) => [name, flat[2 * place + 1] ?? '']));
    const flags = (state['flags'] ?? '').split(',');
    const isUsable = flags.includes('master') && !flags.includes('s_down') && !flags.includes('o_down');
    if (state['name'] === GROUP && isUsable) return state['ip'] ?? null;
  }
  return null;
}

describe('a client that finds its master by SENTINEL MASTERS', () => {
  let bed: Bed;
  beforeEach(async () => {
    bed = new Bed();
    await bed.start();
  });
  afterEach(() => bed.close());

  it('gets a new master only when that master accepts writes', async () => {
    const answers: string[] = [];
    let isOver = false;
    const write = async (seenBy: number): Promise<void> => {
      while (!isOver) {
        const address = await discoverMaster(bed, seenBy);
        if (address !== null) {
          const answer = askRedis({ address, port: PORTS.redis, command: ['SET', 'k', 'v'], timeoutMs: 500 });
          answers.push(`${address} ${String(await answer.catch(String))}`);
        }
        await pause(timers, 1);
      }
    };
    const writers = [1, 2, 3].map(write);
    await waitFor('some writes', () => answers.length > 20);
    await bed.server(1).kill('SIGKILL');
    await waitFor('writes at the new master', () => answers.filter((answer) => /\.[23] OK$/.test(answer)).length > 20);
    isOver = true;
    await Promise.all(writers);
    expect(answers.filter((answer) => /NOREPLICAS|READONLY/.test(answer))).to.deep.equal([]);
  });
});
