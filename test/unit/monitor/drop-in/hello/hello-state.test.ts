import { expect } from 'chai';
import { inspect } from '../../../../../sentinel/index.js';
import { helloStateOf } from '../../../../../src/monitor/drop-in/hello/hello.js';
import { isWell } from '../../../../../src/simulator/model/group-health.js';
import { World } from '../../../../../src/simulator/world/world.js';
import { S } from '../../../../kit/worlds/lab.js';

describe('the hello of a monitor', () => {
  it('lets a Sentinel learn the new master, at whatever moments of a failover it is sent', () => {
    const world = new World({});
    world.runUntil('the first group state', () => isWell(world));
    world.run(2000);
    world.killServer(5);
    let believed = helloStateOf(inspect(world.state(6)));
    for (let ms = 0; ms < 1000; ms++) {
      world.run(1);
      const heard = helloStateOf(inspect(world.state(6)));
      if (heard.configEpoch > believed.configEpoch) believed = heard;
    }
    expect(believed.master).to.equal(S(6));
  });
});
