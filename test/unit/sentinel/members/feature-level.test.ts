import { expect } from 'chai';
import { foundingLevel, type Levels } from '../../../../sentinel/index.js';
import { ClusterWorld } from '../../../kit/worlds/cluster-world.js';

describe('the feature level', () => {
  /** Host 5 + i supports the levels up to `newest[i]`. */
  const clusterOf = (newest: readonly number[], members = newest.length): ClusterWorld => {
    const settingsOf = (n: number): { levels: Levels } => ({ levels: { oldest: 1, newest: newest[n - 5] ?? 1 } });
    const cluster = new ClusterWorld({ monitors: newest.length, members, settingsOf });
    cluster.world.run(100);
    return cluster;
  };
  const request = (cluster: ClusterWorld, level: number) => {
    const revision = (cluster.on(5)?.revision ?? 0) + 1;
    return cluster.ask(5, { kind: 'store', value: { revision, level, text: `${revision} at ${level}` } });
  };

  it('of a new cluster is the highest that all founders support, or the lowest while one is away', () => {
    const { world } = clusterOf([3, 2, 3]);
    expect(foundingLevel(world.state(5))).to.equal(2);
    world.kill(6);
    world.run(100);
    expect(foundingLevel(world.state(5))).to.equal(1);
  });

  it('rises only to a level that every host supports', () => {
    const cluster = clusterOf([3, 2, 3]);
    expect(request(cluster, 1).kind).to.equal('stored');
    expect(request(cluster, 3)).to.deep.equal({
      kind: 'levelUnsupported',
      level: 3,
      monitors: [cluster.world.monitor(6)],
    });
    expect(request(cluster, 2).kind).to.equal('stored');
  });

  it('does not rise while a host is away, although other changes are possible', () => {
    const cluster = clusterOf([2, 2, 2]);
    cluster.world.kill(7);
    cluster.world.run(100);
    expect(request(cluster, 1).kind).to.equal('stored');
    expect(request(cluster, 2).kind).to.equal('levelUnsupported');
  });

  it('never falls', () => {
    const cluster = clusterOf([2, 2, 2]);
    expect(request(cluster, 2).kind).to.equal('stored');
    expect(request(cluster, 1)).to.deep.equal({ kind: 'levelTooLow', level: 2 });
  });

  for (const [newest, kind] of [
    [1, 'newMonitorMuted'],
    [2, 'membersSet'],
  ] as const) {
    it(`2 leads to ${kind} if a host with level ${newest} is added`, () => {
      const cluster = clusterOf([2, 2, newest], 2);
      expect(request(cluster, 2).kind).to.equal('stored');
      const add = { kind: 'add', monitor: cluster.world.monitor(7), server: null, before: null } as const;
      expect(cluster.ask(5, add).kind).to.equal(kind);
    });
  }
});
