import { expect } from 'chai';
import { writeConcern } from '../../../../src/engines/postgres/sql/client-check.js';
import { P } from './kit.js';

const HEALTHY = { is_read_only: false, are_databases_read_only: false, xid_age: 2_000_000_000, awaited_lsn: null };

describe('a primary to which a client can log in', () => {
  for (const [what, now, before, word] of [
    ['is idle', {}, {}, undefined],
    ['is waiting for WAL that is advancing', { awaited_lsn: '0/2' }, { awaited_lsn: '0/1' }, undefined],
    ['waits for the same WAL as at the last check', { awaited_lsn: '0/1' }, { awaited_lsn: '0/1' }, 'writes stalled'],
    ['has no transaction IDs left', { xid_age: 2_144_483_647 }, {}, 'wraparound'],
  ] as const) {
    it(`is ${word ?? 'healthy'} if it ${what}`, () => {
      expect(writeConcern(P(1), { ...HEALTHY, ...now }, { ...HEALTHY, ...before })?.word).to.equal(word);
    });
  }
});
