import { expect } from 'chai';
import { valueAt } from '../../../src/config/file/path.js';
import type { KubernetesApi } from '../../../src/kubernetes/api.js';
import { MasterEndpoint } from '../../../src/kubernetes/master-endpoint.js';
import { createManualTimers } from '../../kit/manual-timers.js';
import { groupOf, settingsOf } from './pod-bed.js';

/** One EndpointSlice. `before` runs once, while the next such request is on its way. */
class World {
  readonly timers = createManualTimers();
  readonly before: Partial<Record<'get' | 'patch', () => Promise<unknown>>> = {};
  writes = 0;
  disconnects = 0;
  isStopping = false;
  phase: 'stable' | 'switchover' = 'stable';
  #slice: object = { metadata: { resourceVersion: '0' } };
  #group = { master: 0, version: 1 };

  readonly #api: KubernetesApi = {
    get: async (_, schema) => this.#delay('get').then(() => schema.parse(this.#slice)),
    patch: async (_, patch) => {
      await this.#delay('patch');
      const { metadata } = patch as { metadata: { resourceVersion?: string } };
      if (Number(metadata.resourceVersion ?? this.writes) !== this.writes) return false;
      this.#slice = { ...this.#slice, ...patch, metadata: { ...metadata, resourceVersion: String(++this.writes) } };
      return true;
    },
    apply: () => expect.fail(),
    close: () => undefined,
  };

  get address(): unknown {
    return valueAt(this.#slice, ['endpoints', 0, 'addresses', 0]);
  }

  pod(self: number, settings = settingsOf(self)): MasterEndpoint {
    return new MasterEndpoint({
      settings,
      api: this.#api,
      snapshot: () => ({ ...groupOf({ ...this.#group, self }), phase: this.phase }),
      timers: this.timers,
      log: { info: () => undefined },
      isStopping: () => this.isStopping,
      disconnectClients: () => Promise.resolve(this.disconnects++),
    });
  }

  elect(master: number): MasterEndpoint {
    this.#group = { master, version: this.#group.version + 1 };
    return this.pod(master);
  }

  async #delay(request: 'get' | 'patch'): Promise<void> {
    const work = this.before[request];
    delete this.before[request];
    await work?.();
  }
}

describe("the master's EndpointSlice", () => {
  it('is written once, and only by the holder of the lease', async () => {
    const world = new World();
    for (const pod of [1, 0, 0, 2]) await world.pod(pod).step();
    expect(world).to.include({ address: '10.0.0.0', writes: 1 });
  });

  it('is left to the successor during a switchover', async () => {
    const world = new World();
    await world.elect(0).step();
    world.phase = 'switchover';
    await world.elect(0).step();
    expect(world.writes).to.equal(1);
  });

  for (const request of ['get', 'patch'] as const) {
    for (const [successor, which] of [
      [2, 'a new master'],
      [0, 'the master that it names already'],
    ] as const) {
      it(`stays with ${which} when the ${request} of an old master is late`, async () => {
        const world = new World();
        await world.elect(0).step();
        world.before[request] = () => world.elect(successor).step();
        await world.elect(1).step();
        expect(world.address).to.equal(`10.0.0.${successor}`);
      });
    }
  }

  it('loses the former address of a pod that has returned as a replica', async () => {
    const world = new World();
    await world.elect(0).step();
    world.elect(1);
    await world.pod(0, settingsOf(9)).step();
    expect(world.address).to.equal(undefined);
  });

  it('has moved before the former master disconnects its late clients', async () => {
    const world = new World();
    const former = world.elect(0);
    const run = async () => {
      for (let step = 0; step < 30; step++) world.timers.advance(await former.step());
      return world.disconnects;
    };
    await run();
    const successor = world.elect(1);
    expect(await run()).to.equal(0);
    await successor.step();
    expect(await run()).to.equal(3);
  });

  it('leaves no client with a former master whose monitor was down when it moved', async () => {
    const world = new World();
    await world.elect(0).step();
    await world.elect(1).step();
    const restarted = world.pod(0);
    const run = async () => {
      for (let step = 0; step < 30; step++) world.timers.advance(await restarted.step());
      return world.disconnects;
    };
    world.phase = 'switchover';
    expect(await run()).to.equal(0);
    world.phase = 'stable';
    expect(await run()).to.equal(2);
  });

  it('leaves no client with a former master that is stopping, however late kube-proxy is', async () => {
    const world = new World();
    const former = world.elect(0);
    await former.step();
    world.isStopping = true;
    await world.elect(1).step();
    for (const endMs = world.timers.nowMs() + 3000; world.timers.nowMs() < endMs; )
      world.timers.advance(await former.step());
    expect(world.disconnects).to.be.at.least(15);
  });
});
