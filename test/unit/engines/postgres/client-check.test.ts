import { expect } from 'chai';
import { writeConcern } from '../../../../src/engines/postgres/sql/client-check.js';
import { P } from './kit.js';

const HEALTHY = {
  is_read_only: false,
  are_databases_read_only: false,
  xid_age: 2_000_000_000,
  awaited_lsn: null,
  flushed_lsn: '0/9',
  sync_names: '',
  is_sync_default: true,
  acknowledged_lsns: [],
  waiting_commits: [],
};
const sync = (sync_names: string, ...acknowledged_lsns: string[]) => ({ sync_names, acknowledged_lsns });
const waiting = (...waiting_commits: string[]) => ({ ...sync('a', '0/9'), waiting_commits });
const LOCAL = { ...sync('a'), is_sync_default: false };

describe('a primary to which a client can log in', () => {
  for (const [what, now, before, word] of [
    ['is idle', {}, {}, undefined],
    ['is waiting for WAL that is advancing', { awaited_lsn: '0/2' }, { awaited_lsn: '0/1' }, undefined],
    ['waits for the same WAL as at the last check', { awaited_lsn: '0/1' }, { awaited_lsn: '0/1' }, 'writes stalled'],
    ['is idle, and lists no connected standby', sync('db5, db6'), sync('db5, db6'), 'commits hang'],
    ['has only just lost its standby', sync('a'), sync('a', '0/9'), undefined],
    ['has one of two standbys', sync('FIRST 2 (a, "b")', '0/9'), sync('FIRST 2 (a, "b")', '0/9'), 'commits hang'],
    ['has a stuck standby', sync('*', '0/5'), sync('*', '0/5'), 'commits hang'],
    ['has a slow standby', sync('*', '0/6'), sync('*', '0/5'), undefined],
    [
      'needs one of two, and one is stuck',
      sync('any 1 (a,b)', '0/5', '0/9'),
      sync('any 1 (a,b)', '0/5', '0/9'),
      undefined,
    ],
    ['commits locally by default', LOCAL, LOCAL, undefined],
    ['has the same commit waiting as at the last check', waiting('7'), waiting('7'), 'commits hang'],
    ['has other commits waiting', { ...waiting('8'), ...sync('a', '0/A') }, waiting('7'), undefined],
    ['has no transaction IDs left', { xid_age: 2_144_483_647 }, {}, 'wraparound'],
  ] as const) {
    it(`is ${word ?? 'healthy'} if it ${what}`, () => {
      expect(writeConcern(P(1), { ...HEALTHY, ...now }, { ...HEALTHY, ...before })?.word).to.equal(word);
    });
  }
});
