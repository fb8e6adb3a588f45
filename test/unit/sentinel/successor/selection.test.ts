import { expect } from 'chai';
import * as fc from 'fast-check';
import { lagBehind } from '../../../../sentinel/model/position.js';
import { exclusion, rank, sourceAmong, type Candidate, type Rules } from '../../../../sentinel/successor/selection.js';
import { S, at, reportOf } from '../../../kit/worlds/lab.js';

const rules: Rules = { highWaterMark: at(1000), maxLagBytes: 100, maxLinkDownMs: 5000 };

function candidate(n: number, change: Partial<Candidate> = {}): Candidate {
  return {
    server: S(n),
    report: reportOf('replica'),
    isReachable: true,
    isReachableByMajority: true,
    isGuarded: true,
    isControllable: true,
    place: n - 5,
    ...change,
  };
}

function upstream(change: Partial<{ isLinked: boolean; downMs: number | null; isSyncing: boolean }>) {
  return { upstream: { master: S(5), isLinked: true, downMs: 0, isSyncing: false, ...change } };
}

describe('selection', () => {
  const rows: readonly [string, Candidate, Rules, string | null][] = [
    ['a healthy replica', candidate(6), rules, null],
    ['one that does not respond', candidate(6, { isReachable: false }), rules, 'unreachable'],
    ['one that has never responded', candidate(6, { report: null }), rules, 'unreachable'],
    ['one without a monitor that could promote it', candidate(6, { isControllable: false }), rules, 'no-monitor'],
    ['one with priority 0', replicaWith({ priority: 0 }), rules, 'priority-0'],
    ['one whose promotion would fail', replicaWith({ isUnpromotable: true }), rules, 'unpromotable'],
    ['one whose initial sync is still in progress', replicaWith(upstream({ isSyncing: true })), rules, 'never-synced'],
    ['one with another lineage', replicaWith({ position: at(1000, 'x') }), rules, 'unknown-age'],
    ['an empty one', replicaWith({ position: at(0, 'x'), hasData: false }), rules, 'never-synced'],
    [
      'one that was never linked, while the position of the master is unknown',
      replicaWith(upstream({ downMs: null })),
      { ...rules, highWaterMark: null },
      'unknown-age',
    ],
    [
      'one without a position that was never linked',
      replicaWith({ position: null, ...upstream({ downMs: null }) }),
      rules,
      'unknown-age',
    ],
    ['one that restarted with its data and has not linked since', replicaWith(upstream({ downMs: null })), rules, null],
    ['a link down for as long as allowed', replicaWith(upstream({ downMs: 5000 })), rules, null],
    ['a link down for longer', replicaWith(upstream({ downMs: 5001 })), rules, 'link-down-too-long'],
    ['as far behind as allowed', replicaWith({ position: at(900) }), rules, null],
    ['further behind', replicaWith({ position: at(899) }), rules, 'too-far-behind'],
    [
      'any position, while the position of the master is unknown',
      replicaWith({ position: at(1) }),
      { ...rules, highWaterMark: null },
      null,
    ],
    ['an engine without positions', replicaWith({ position: null }), rules, null],
  ];
  for (const [what, who, given, expected] of rows) {
    it(`${what}: ${expected ?? 'eligible'}`, () => expect(exclusion(who, given)?.unfit ?? null).to.equal(expected));
  }

  it('prefers more data, then the lower priority, then the rank in the order, then the lower ID', () => {
    const free = { ...rules, maxLagBytes: 10_000 };
    const ranked = rank(
      [
        candidate(9, { place: 1, report: reportOf('replica', { position: at(1500) }) }),
        candidate(8, { place: 3, report: reportOf('replica', { priority: 10, position: at(10) }) }),
        candidate(7, { place: 2 }),
        candidate(4, { place: 4, report: reportOf('replica', { priority: 10 }) }),
        candidate(6, { place: 1 }),
        candidate(5, { place: 1 }),
      ],
      free,
    );
    expect(ranked.map(({ server }) => server)).to.deep.equal([S(9), S(4), S(5), S(6), S(7), S(8)]);
  });

  for (const [what, change] of [
    ['has a worse priority', { report: reportOf('replica', { priority: 200 }) }],
    ['has a backlog', { report: reportOf('replica', { hasBacklog: true }) }],
    ['is drained', { isDrained: true }],
    ['has failed as master', { hasFailedRecently: true }],
  ] as const) {
    it(`takes a replica that ${what} only in a failover, and only if it has more writes`, () => {
      const first = (offset: number, isPlanned: boolean) =>
        rank([candidate(5, change), replicaWith({ position: at(offset) })], { ...rules, isPlanned })[0]?.server;
      expect([first(999, false), first(1000, false), first(999, true)]).to.deep.equal([S(5), S(6), S(6)]);
    });
  }

  it('does not count the writes that a server has after a fork of its own', () => {
    const strayed = replicaWith({ position: at(5000, 'h1', { lineage: 'h0', forkOffset: 950 }) });
    const ranked = rank([strayed, candidate(7)], rules);
    expect(ranked.map(({ server }) => server)).to.deep.equal([S(7), S(6)]);
  });

  it('compares the writes that the master accepted after a restart, which the high-water mark does not cover', () => {
    const restarted = (offset: number) => ({ position: at(offset, 'h1', { lineage: 'h0', forkOffset: 1200 }) });
    const ranked = rank(
      [replicaWith(restarted(1500)), candidate(7, { report: reportOf('replica', restarted(1700)) })],
      rules,
    );
    expect(ranked.map(({ server }) => server)).to.deep.equal([S(7), S(6)]);
  });

  it('gives the same ranking as a naive implementation, regardless of the order of the candidates', () => {
    fc.assert(
      fc.property(someRules, fc.array(someCandidate, { maxLength: 6 }), fc.nat(), (given, listed, turn) => {
        const candidates = listed.map((each, place) => ({ ...each, server: S(place + 5) }));
        const expected = simpleRank(candidates, given).map(({ server }) => server);
        expect(rank(candidates, given).map(({ server }) => server)).to.deep.equal(expected);
        const cut = candidates.length === 0 ? 0 : turn % candidates.length;
        const turned = [...candidates.slice(cut), ...candidates.slice(0, cut)].toReversed();
        expect(rank(turned, given).map(({ server }) => server)).to.deep.equal(expected);
      }),
    );
  });

  it('never ranks an ineligible server', () => {
    fc.assert(
      fc.property(someRules, fc.array(someCandidate, { maxLength: 6 }), (given, listed) => {
        for (const { report, isReachable } of rank(listed, given)) {
          expect(isReachable).to.equal(true);
          expect(report?.priority).to.be.greaterThan(0);
          expect(report?.upstream?.isSyncing).to.equal(false);
          const lag =
            given.highWaterMark === null || !report?.position ? 0 : lagBehind(given.highWaterMark, report.position);
          expect(lag).not.to.equal(null);
          expect(lag).to.be.at.most(given.maxLagBytes);
        }
      }),
    );
  });
});

describe('the source of a successor', () => {
  const successor = replicaWith({ position: at(950) });
  const forked = (offset: number, forkOffset: number) => at(offset, 'h1', { lineage: 'h0', forkOffset });
  const replica = (change: Parameters<typeof reportOf>[1]) => ({ report: reportOf('replica', change) });
  const master = (isFenced: boolean) => ({ report: reportOf('master', { isFenced, position: forked(1000, 1000) }) });
  const rows: readonly [string, Partial<Candidate>, boolean][] = [
    ['a replica with priority 0', replica({ priority: 0 }), true],
    ['a replica that refuses writes', replica({ refusal: 'cannot-save' }), true],
    ['a replica that is never promoted', { isBarred: true }, true],
    ['a replica without a monitor', { isGuarded: false, isControllable: false }, true],
    ['a replica that no majority reaches', { isReachableByMajority: false }, true],
    ['a replica that an earlier attempt made a fenced master', master(true), true],
    ['a second master that accepts writes', master(false), false],
    ['a replica with the same writes', replica({ position: at(950) }), false],
    ['a replica that does not respond', { isReachable: false }, false],
    ['a replica in a full sync', replica(upstream({ isSyncing: true })), false],
    ['a replica with other data', replica({ position: at(5000, 'x') }), false],
    ['a replica that is ahead only in a fork of its own', replica({ position: forked(5000, 950) }), false],
  ];
  for (const [what, change, isSource] of rows) {
    it(`is ${isSource ? '' : 'not '}${what}`, () => {
      const source = sourceAmong([successor, candidate(7, change)], successor, rules.highWaterMark);
      expect(source?.server).to.equal(isSource ? S(7) : undefined);
    });
  }

  it('is the most advanced of several', () => {
    const candidates = [successor, candidate(7), candidate(8, replica({ position: at(1001) }))];
    expect(sourceAmong(candidates, successor, rules.highWaterMark)?.server).to.equal(S(8));
  });
});

function replicaWith(change: Parameters<typeof reportOf>[1]): Candidate {
  return candidate(6, { report: reportOf('replica', change) });
}

const somePosition = fc.record({
  lineage: fc.constantFrom('h0', 'h0', 'x'),
  offset: fc.nat(1200),
  ancestors: fc.constant([]),
});

const someRules: fc.Arbitrary<Rules> = fc.record({
  highWaterMark: fc.option(somePosition),
  maxLagBytes: fc.nat(1200),
  maxLinkDownMs: fc.constant(5000),
});

const someReport = fc
  .record({
    priority: fc.constantFrom(0, 1, 100, 100),
    position: fc.option(somePosition),
    downMs: fc.constantFrom(0, 0, 4000, 6000, null),
    isSyncing: fc.constantFrom(false, false, true),
  })
  .map(({ priority, position, downMs, isSyncing }) =>
    reportOf('replica', { priority, position, ...upstream({ downMs, isSyncing, isLinked: downMs === 0 }) }),
  );

const someCandidate: fc.Arbitrary<Candidate> = fc.record({
  server: fc.constantFrom(S(5), S(6), S(7)),
  report: fc.option(someReport),
  isReachable: fc.constantFrom(true, true, true, false),
  place: fc.nat(2),
  isReachableByMajority: fc.constantFrom(true, true, true, false),
  isGuarded: fc.constantFrom(true, true, true, false),
  isControllable: fc.constant(true),
});

/** Compares every candidate with every other one, takes the best, and repeats this with the rest. */
function simpleRank(candidates: readonly Candidate[], given: Rules): readonly Candidate[] {
  const fit = candidates.filter((each) => exclusion(each, given) === null);
  const downMsOf = (each: Candidate): number => each.report?.upstream?.downMs ?? 0;
  const isAhead = (one: Candidate, other: Candidate): boolean => {
    const [a, b] = [one.report?.position ?? null, other.report?.position ?? null];
    return a !== null && b !== null && a.lineage === b.lineage && a.offset > b.offset;
  };
  const excused = candidates.filter((each) => fit.some((other) => isAhead(each, other))).map(downMsOf);
  const maxLinkDownMs = Math.max(given.maxLinkDownMs, ...excused);
  const left = candidates.filter((each) => exclusion(each, { ...given, maxLinkDownMs }) === null);
  const ranked: Candidate[] = [];
  while (left.length > 0) {
    const best = left.find((one) => left.every((other) => one === other || isBetter(one, other)));
    if (best === undefined) throw new Error('no best candidate');
    ranked.push(best);
    left.splice(left.indexOf(best), 1);
  }
  return ranked;
}

function isBetter(one: Candidate, other: Candidate): boolean {
  const keys = (each: Candidate): readonly number[] => [
    Number(each.isReachableByMajority),
    Number(each.isGuarded),
    each.report?.position?.offset ?? 0,
    -(each.report?.priority ?? 0),
    -each.place,
  ];
  const [a, b] = [keys(one), keys(other)];
  const first = a.findIndex((value, place) => value !== b[place]);
  return first < 0 ? one.server < other.server : (a[first] ?? 0) > (b[first] ?? 0);
}
