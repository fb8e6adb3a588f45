import { expect } from 'chai';
import { hostNameIssues } from '../../../../src/config/checks/host-name-checks.js';

describe('the rules for host names', () => {
  const LONG = `${'a'.repeat(50)}.example.org`;
  const problemsOf = (peers: readonly string[], group: object) =>
    hostNameIssues({ monitor: { peers }, groups: [group] }, ['groups', 0]).map(
      ({ problem, hint }) => `${problem}; ${hint}`,
    );

  for (const [what, peers, group, expected] of [
    ['a short name for a monitor with a full one', ['db1.example.org'], { servers: ['db1'] }, /write db1.example.org$/],
    ['an IP address among names', ['db1', 'db2'], { servers: ['10.0.0.5'] }, /listed by name; .* db1, db2$/],
    ['a name among IP addresses', ['10.0.0.5'], { servers: ['db1'] }, /listed by IP address/],
    ['a name that PostgreSQL would truncate', [LONG], { engine: 'postgres', servers: [LONG] }, /too long/],
    ['a name with keepalived', ['db1'], { servers: ['db1'], address_mode: 'keepalived' }, /keepalived.conf/],
  ] as const) {
    it(`refuse ${what}`, () => expect(problemsOf(peers, group).join('\n')).to.match(expected));
  }

  it('accept another case, a final dot, a server without a monitor, and any watched server', () => {
    expect(problemsOf(['db1.example.org'], { servers: ['DB1.example.org.', 'db4.example.org'] })).to.deep.equal([]);
    expect(problemsOf(['10.0.0.5'], { engine: 'http', servers: ['www.example.org'] })).to.deep.equal([]);
  });
});
