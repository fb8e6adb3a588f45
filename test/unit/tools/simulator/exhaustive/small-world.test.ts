import { expect } from 'chai';
import { step, tick } from '../../../../../sentinel/core.js';
import { beginSmallWorld } from '../../../../../tools/simulator/exhaustive/initial-world.js';
import { copyState, copyWorld, fingerprint } from '../../../../../tools/simulator/exhaustive/small-world.js';
import { Lab, M, S } from '../../../../kit/worlds/lab.js';

describe('a copy of a monitor', () => {
  it('is equal, and does not change with the original', () => {
    const lab = Lab.healthy();
    const copied = copyState(lab.state);
    expect(copied).to.deep.equal(lab.state);
    const before = structuredClone({ ...copied, config: null });
    lab.see(6, { kind: 'refused' }).pass(500);
    expect(structuredClone({ ...copied, config: null })).to.deep.equal(before);
  });

  it('behaves like the original', () => {
    const lab = Lab.healthy();
    const copied = copyState(lab.state);
    for (const state of [lab.state, copied]) {
      step(state, { kind: 'probed', server: S(5), result: { kind: 'refused' } }, 10);
      tick(state, 200);
    }
    expect(copied).to.deep.equal(lab.state);
  });
});

describe('a copy of a small world', () => {
  it('shares each standing between a link and the grant that it renews', () => {
    const { world } = beginSmallWorld('kill', new Set(), {});
    const [original, copied] = [world, copyWorld(world)].map(({ monitors }) => monitors.get(M(5))?.state);
    const standing = copied?.lease.grants.get(M(6))?.standing ?? expect.fail('no grant is renewed');
    expect([...(copied?.liveness.links.get(M(6))?.standings.values() ?? [])]).to.include(standing);
    expect(standing).not.to.equal(original?.lease.grants.get(M(6))?.standing);
  });

  it('has the same fingerprint until something happens', () => {
    const { world } = beginSmallWorld('kill', new Set(), {});
    const copied = copyWorld(world);
    expect(fingerprint(copied)).to.equal(fingerprint(world));
    copied.now += 1;
    expect(fingerprint(copied)).not.to.equal(fingerprint(world));
  });
});
