import { expect } from 'chai';
import { claimants, electedMaster, isAgreedDown } from '../../../../sentinel/watching/watch-state.js';
import type { ElectedMaster, Observation, View } from '../../../../sentinel/model/message.js';
import { sampleView } from '../../../kit/monitor/sample-snapshot.js';
import { S } from '../../../kit/worlds/lab.js';

const NOW = 1_800_000_000_000;

/**
 * `M`, `r`: it responds as master, or as replica. `x`: it does not respond. One letter for each of the servers 5, 6, 7.
 */
function sees(letters: string, master: ElectedMaster | null = null): Observation {
  const views = letters.split('').map((letter, place): View => {
    const gone = letter === 'x' ? ({ evidence: 'silent', isDown: true } as const) : {};
    return sampleView({ server: S(5 + place), role: letter === 'r' ? 'replica' : 'master', ...gone });
  });
  return { kind: 'observation', views, master };
}

const known = (n: number, version: number): ElectedMaster => ({ server: S(n), version, sinceUnixMs: NOW - version });

describe('the master of a watched group', () => {
  const first = { server: S(5), version: 1, sinceUnixMs: NOW };
  const rows: readonly (readonly [string, readonly Observation[], ElectedMaster | null, ElectedMaster | null])[] = [
    ['is the server that a majority sees as master', [sees('Mrr'), sees('Mrr'), sees('xrr')], null, first],
    ['is unknown until a majority sees one', [sees('Mrr'), sees('xrr'), sees('xrr')], null, null],
    [
      'is determined by the monitors that reach a server, if the others are partitioned',
      [sees('Mrr'), sees('xxx'), sees('xxx')],
      null,
      first,
    ],
    ['is unknown when no monitor reaches a server', [sees('xxx'), sees('xxx')], null, null],
    [
      'is unchanged while no server claims to be master',
      [sees('xrr', known(5, 3)), sees('xrr', known(5, 3))],
      known(5, 3),
      known(5, 3),
    ],
    [
      'changes when a majority sees another',
      [sees('xMr', known(5, 3)), sees('xMr', known(5, 3)), sees('Mrr', known(5, 3))],
      known(5, 3),
      { server: S(6), version: 4, sinceUnixMs: NOW },
    ],
    [
      'changes when another monitor has found a newer one',
      [sees('xMr', known(5, 3)), sees('xMr', known(6, 4))],
      known(5, 3),
      known(6, 4),
    ],
    [
      'is the one elected last when two servers claim to be master',
      [sees('MMr', known(6, 4)), sees('MMr', known(6, 4))],
      known(6, 4),
      known(6, 4),
    ],
    ['is learned from other monitors after a restart', [sees('MMr'), sees('MMr', known(6, 4))], null, known(6, 4)],
    [
      'has a new version when a former master is elected again',
      [sees('Mrr', known(6, 4)), sees('Mrr', known(5, 3))],
      known(6, 4),
      { server: S(5), version: 5, sinceUnixMs: NOW },
    ],
  ];
  for (const [title, observations, last, master] of rows) {
    it(title, () => {
      expect(electedMaster(observations, last, NOW)).to.deep.equal(master);
      expect(electedMaster(observations.toReversed(), last, NOW)).to.deep.equal(master);
    });
  }

  it('has a rival as soon as one monitor sees another server claim to be master', () => {
    expect(claimants([sees('Mrr'), sees('MMr')])).to.deep.equal([S(5), S(6)]);
    expect(claimants([sees('xrr'), sees('xrr')])).to.deep.equal([]);
  });

  it('is down when most monitors that reach any server consider it down, or when no monitor reaches any server', () => {
    expect(isAgreedDown([sees('xrr'), sees('xrr'), sees('Mrr')], S(5))).to.equal(true);
    expect(isAgreedDown([sees('xxx'), sees('xxx'), sees('Mrr')], S(5))).to.equal(false);
    expect(isAgreedDown([sees('xxx'), sees('xxx')], S(5))).to.equal(true);
  });
});
