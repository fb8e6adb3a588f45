import { expect } from 'chai';
import { inspect } from '../../../sentinel/index.js';
import { writableServers } from '../../../tools/simulator/model/group-health.js';
import { injectFault } from '../../../tools/simulator/scenario/faults.js';
import type { World } from '../../../tools/simulator/world/world.js';
import { formedWorld } from '../../kit/worlds/world-steps.js';

describe('a master that has been dead for a minute', () => {
  it('is never reported as up, and is still replaced, after all monitors were suspended', () => {
    const world = afterAllMonitors('pauseMonitor', 'wakeMonitor');
    expect(world.log.join('\n'))
      .to.include('master-down')
      .and.not.match(/(server|master)-up/);
    world.runUntil('a master', () => writableServers(world).length === 1);
  });

  it('is replaced only by an operator after all monitors were restarted, because none knows when it died', () => {
    const world = afterAllMonitors('killMonitor', 'startMonitor');
    world.run(5000);
    expect(writableServers(world)).to.deep.equal([]);
    world.request(6, 'now', { kind: 'failover', acceptLossBytes: 1 });
    world.runUntil('a master', () => writableServers(world).length === 1);
  });

  /** No replica may be promoted until each monitor has been stopped once. */
  function afterAllMonitors(stop: 'pauseMonitor' | 'killMonitor', goOn: 'wakeMonitor' | 'startMonitor'): World {
    const world = formedWorld();
    for (const n of [6, 7]) world.server(n).priority = 0;
    world.run(3000);
    world.killServer(5);
    world.run(60_000);
    for (const n of [5, 6, 7]) {
      injectFault(world, { kind: stop, n }, 0);
      world.run(5000);
      injectFault(world, { kind: goOn, n }, 0);
      world.run(1000);
    }
    world.server(6).priority = 100;
    return world;
  }
});

describe('a master without a successor', () => {
  it('can be replaced by force as soon as the table suggests it, although a report is still awaited', () => {
    const world = formedWorld();
    for (const n of [6, 7]) world.server(n).priority = 0;
    world.run(3000);
    world.server(7).isHung = true;
    world.killServer(5);
    const isSuggested = (n: number) => inspect(world.state(n)).notes.some(({ kind }) => kind === 'noSuccessor');
    while (![5, 6, 7].every(isSuggested)) world.run(1);
    world.request(6, 'force', { kind: 'force', server: world.server(6).id });
    world.runUntil('writes', () => world.server(6).isWritable, 5000);
  });
});
