import { expect } from 'chai';
import { blindSpots, differences, type Likeness } from '../../../../../src/engines/redis/audit/likeness.js';

const USER = { isOpen: false, digests: ['old'], patterns: '~app:*', commands: '+@read' };
const OWN_USER = 'default';
const ROTATING = { name: OWN_USER, isCompared: (digest: string) => !['old', 'new'].includes(digest) };
const STOCK: Likeness = {
  release: 700,
  users: new Map(),
  modules: new Map(),
  hidden: [],
  limits: [16, null, null],
  memory: { usedBytes: 1000, limitBytes: Number.POSITIVE_INFINITY, isEvicting: false },
};

const search = (version: number) => ({ modules: new Map([['search', version]]) });
const user = (name: string, changes: Partial<typeof USER> = {}) => ({
  users: new Map([[name, { ...USER, ...changes }]]),
});

describe('the comparison of a Redis replica with its master', () => {
  for (const [what, own, master, problem] of [
    ['a missing module', {}, search(2), "lacks the master's module search"],
    ['an older module', search(1), search(2), 'has an older module search than the master'],
    ['a newer module', search(3), search(2), null],
    ['an older release', { release: 602 }, {}, 'runs an older release than the master'],
    ["a rotation of Quorate's password", user('default'), user('default', { digests: ['old', 'new'] }), null],
    [
      "an application's password for Quorate's user",
      user('default'),
      user('default', { digests: ['old', 'app'] }),
      'refuses a',
    ],
    ['a second password of another user', user('app'), user('app', { digests: ['old', 'other'] }), 'refuses a'],
    ['a password where the master needs none', user('app'), user('app', { isOpen: true }), 'refuses a'],
    ['fewer keys in a newer release', { ...user('app', { patterns: '' }), release: 702 }, user('app'), 'other rights'],
  ] as const) {
    it(`${problem === null ? 'accepts' : 'finds'} ${what}`, () => {
      const found = differences({ ...STOCK, ...own }, { ...STOCK, ...master }, ROTATING).map((each) => each.problem);
      if (problem === null) expect(found).to.deep.equal([]);
      else expect(found.join()).to.include(problem);
    });
  }

  it('only warns if a newer release describes the rights to commands differently', () => {
    const own = { ...STOCK, ...user('app', { commands: '+get' }), release: 702 };
    const master = { ...STOCK, ...user('app') };
    expect([differences(own, master, ROTATING).length, blindSpots(own, master, OWN_USER).length]).to.deep.equal([0, 1]);
  });
});
