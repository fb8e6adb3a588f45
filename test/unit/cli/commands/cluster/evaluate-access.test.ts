import { expect } from 'chai';
import type { ProbeResult } from '../../../../../sentinel/index.js';
import { evaluateAccess, type Access } from '../../../../../src/cli/commands/cluster/evaluate-access.js';
import { S, reportOf } from '../../../../kit/worlds/lab.js';

const master = reportOf('master');
const outsider = reportOf('master', { instance: 'other' });
const servers = new Map<string, ProbeResult>([[S(5), master]]);

const CASES: readonly (readonly [what: string, change: Partial<Access>, results: string, text: string])[] = [
  ['routes to the master', {}, 'pass', 'routes to the master 10.0.0.5:6379'],
  ['names a single server', { resolved: [S(5)] }, 'warn pass', 'does not follow a failover'],
  ['is the local server via loopback', { resolved: ['127.0.0.1:6379'] }, 'warn pass', 'does not follow a failover'],
  [
    'routes to the master only intermittently',
    { answers: [master, outsider, master] },
    'fail pass',
    'not in this group',
  ],
  ['routes to one of two masters', { servers: new Map([...servers, [S(6), outsider]]) }, 'fail', 'also accepts writes'],
  ['is an unknown name', { resolved: [] }, 'fail', 'cannot be resolved'],
  ['is silent', { answers: [{ kind: 'silent' }] }, 'fail', 'does not respond'],
  ['routes to a fenced master', { answers: [{ ...master, isFenced: true }] }, 'fail', 'refuses writes'],
  [
    'routes to a master that is out of memory',
    { answers: [{ ...master, refusal: 'memory-full' }] },
    'fail',
    'refuses writes',
  ],
  ['routes to another group', { answers: [outsider] }, 'fail', 'not in this group'],
  [
    'may route to an unresponsive server',
    { servers: new Map([[S(5), { kind: 'silent' }]]) },
    'unverified',
    'none of the',
  ],
];

describe('a client-facing address', () => {
  for (const [what, change, results, text] of CASES) {
    it(`that ${what}: ${results}`, () => {
      const found = evaluateAccess({ address: 'db:6379', resolved: [S(20)], answers: [master], servers, ...change });
      expect(found.map(({ result }) => result).join(' ')).to.equal(results);
      expect(found[0]?.text).to.include(text);
    });
  }
});
