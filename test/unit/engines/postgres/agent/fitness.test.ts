import { expect } from 'chai';
import { rulesNotHonored, type Rule } from '../../../../../src/engines/postgres/agent/fitness/access-rules.js';
import { shortfalls, type Profile } from '../../../../../src/engines/postgres/agent/fitness/profile.js';

function rulesOf(text: string): readonly Rule[] {
  return text.split('; ').map((line) => {
    const [type = '', databases = '', users = '', network = '', method = '', options = ''] = line.split(' ');
    const [address = '', bits] = network.split('/');
    const names = { databases: databases.split(','), users: users.split(',') };
    return { type, ...names, address, bits: bits === undefined ? null : Number(bits), method, options, map: null };
  });
}

const ROLES = {
  hasMd5Passwords: false,
  members: new Map([
    ['+apps', new Set(['app'])],
    ['+staff', new Set(['bob'])],
    ['+everyone', new Set(['app', 'bob'])],
  ]),
};

describe("a standby's pg_hba.conf", () => {
  const APP = 'host shop app 10.1.0.0/16 md5';
  for (const [what, master, own, isEnough] of [
    ['a wider rule', APP, 'host all all 10.0.0.0/8 md5', true],
    ['a narrower network', APP, 'host shop app 10.1.1.0/24 md5', false],
    ['another user', APP, 'host shop bob all md5', false],
    ['only TLS', APP, 'hostssl shop app all md5', false],
    ['another method', APP, 'host shop app all ldap', false],
    ['SCRAM, while no password is MD5', APP, 'host shop app all scram-sha-256', true],
    ['other options', 'host all all all ldap a', 'host all all all ldap b', false],
    ['an earlier rejection', APP, `host all all 10.1.2.3/32 reject; ${APP}`, false],
    ['the same rejection', `host all all 10.1.2.3/32 reject; ${APP}`, `host all all 10.1.2.3/32 reject; ${APP}`, true],
    ['the same unreachable rule', `${APP}; host shop app 10.1.0.0/24 trust`, APP, true],
    ["a rule for the user's group", APP, 'host shop +apps all md5', true],
    ["a rejection of the user's group", APP, `host all +apps all reject; ${APP}`, false],
    ['a rejection of another group', APP, `host all +staff all reject; ${APP}`, true],
    [
      'a rejection of some members',
      'host all +everyone all md5',
      'host all +apps all reject; host all all all md5',
      false,
    ],
    ['a rejection by a keyword', APP, `host samerole all all reject; ${APP}`, false],
    ['a rejection by a pattern', APP, `host all /^a all reject; ${APP}`, false],
    ['a rejection by a host name', APP, `host all all .example.org reject; ${APP}`, false],
    ['separate rules for a list', 'host a,b app all md5', 'host b app all md5; host a app all md5', true],
    [
      'other hosts for replication',
      'host replication all 10.0.0.6/32 md5',
      'host replication all 10.0.0.5/32 md5',
      true,
    ],
  ] as const) {
    it(`is ${isEnough ? '' : 'not '}enough with ${what}`, () => {
      expect(rulesNotHonored(rulesOf(master), rulesOf(own), ROLES)).to.have.length(isEnough ? 0 : 1);
    });
  }

  it('is not enough with SCRAM, if a role has an MD5 password', () => {
    const own = rulesOf('host shop app all scram-sha-256');
    expect(rulesNotHonored(rulesOf(APP), own, { ...ROLES, hasMd5Passwords: true })).to.deep.equal([`"${APP}"`]);
  });
});

describe("a standby's host", () => {
  const EMPTY: Profile = {
    missing: [],
    provided: [],
    expected: [],
    custom: {},
    collations: {},
    rules: [],
    outsiders: [],
  };
  const compare = (own: Partial<Profile>, master: Partial<Profile>, syncNames = ''): string => {
    const standby = { profile: { ...EMPTY, ...own }, syncNames, others: ['10.0.0.5:5432'], roles: ROLES };
    return shortfalls(standby, { ...EMPTY, ...master }).join();
  };

  it('may lack what the master lacks too, or is about to drop', () => {
    expect(compare({ missing: ['a'] }, { missing: ['a'], provided: ['b'] })).to.equal('');
  });

  it("needs the master's version of a collation", () => {
    expect(compare({ collations: { de: '2.41' } }, { collations: { de: '2.36' } })).to.include('2.41 instead of 2.36');
  });

  it('needs standbys that would match its own synchronous_standby_names', () => {
    expect(compare({}, {}, 'ANY 1 (db5, db6)')).to.include('commits would hang');
    expect(compare({}, {}, '*') + compare({}, { outsiders: ['Barman'] }, 'barman')).to.equal('');
  });
});
