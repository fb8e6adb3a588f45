import { expect } from 'chai';
import { originalOf } from '../../../../src/engines/redis/actions/release.js';

const [LIMIT, TTL, DELAY] = ['min-replicas-to-write', 'repl-backlog-ttl', 'repl-diskless-sync-delay'] as const;
const STARTED_FENCED = { [LIMIT]: '1000000', [TTL]: '0', [DELAY]: '2147483647' };
const UNPREPARED = { [LIMIT]: '1', [TTL]: '0', [DELAY]: '0' };

describe('the settings that a release restores', () => {
  for (const [title, found, file, expected] of [
    ['are those of the server before Quorate changed it', UNPREPARED, null, ['1', '0', '0']],
    ['are the defaults if nothing is known', STARTED_FENCED, null, ['0', '3600', '5']],
    ['are those in the copy of redis.conf', STARTED_FENCED, { isCopy: true, values: UNPREPARED }, ['1', '0', '0']],
    [
      'are never a fence in that copy',
      STARTED_FENCED,
      { isCopy: true, values: { [LIMIT]: '1000000' } },
      ['0', '3600', '5'],
    ],
    [
      'are not those that Redis has written',
      STARTED_FENCED,
      { isCopy: false, values: STARTED_FENCED },
      ['0', '3600', '5'],
    ],
    ['are those above the include', STARTED_FENCED, { isCopy: false, values: { [TTL]: '60' } }, ['0', '60', '5']],
  ] as const) {
    it(title, () => {
      const names = [LIMIT, TTL, DELAY];
      expect(names.map((name) => originalOf(name, { found, own: null }, file))).to.deep.equal(expected);
    });
  }

  it('include limits that the operator has set since', () => {
    const own = { min_replicas_to_write: 2, min_replicas_max_lag: 4 };
    expect(originalOf(LIMIT, { found: UNPREPARED, own }, null)).to.equal('2');
  });
});
