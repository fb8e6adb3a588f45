import { expect } from 'chai';
import { serverId, type GroupSnapshot, type Note } from '../../../../sentinel/index.js';
import { renderServerTable, renderServerTables } from '../../../../src/cli/tables/server-table.js';
import { NOW_UNIX_MS, sampleServer } from '../../../kit/monitor/sample-snapshot.js';
import { sampleGroup } from '../../../kit/monitor/sample-group.js';

const ids = (...hosts: string[]) => hosts.map((host) => serverId(`${host}:6379`));
const warning = (reason: string): Note => ({ kind: 'virtualAddressWarning', host: '10.0.0.5', reason });
const tableOf = (changes: Partial<GroupSnapshot>) => renderServerTable(sampleGroup(changes));

/** The table with one server, which has this status. */
function tableWith(text: string): string {
  const { servers, ...rest } = sampleGroup({});
  return renderServerTable({
    ...rest,
    servers: servers.slice(0, 1).map((server) => ({ ...server, status: { kind: 'ok', text } })),
  });
}

/** The four sample tables of the product, and the states that they show. */
const SAMPLES: readonly (readonly [string, Partial<GroupSnapshot>, string])[] = [
  [
    'after setup, with the replicas ordered differently from the rows',
    { order: ids('10.0.0.5', '10.0.0.7', '10.0.0.6'), sinceUnixMs: NOW_UNIX_MS - 55_000 },
    `
Server    Role     Master    Replicas            Status    Last Changed
--------  -------  --------  ------------------  --------  --------------
10.0.0.5  master   10.0.0.5  10.0.0.7, 10.0.0.6  ok        55s
10.0.0.6  replica  10.0.0.5  -                   ok        55s
10.0.0.7  replica  10.0.0.5  -                   ok        55s
`,
  ],
  [
    'before the master is changed',
    {},
    `
Server    Role     Master    Replicas            Status    Last Changed
--------  -------  --------  ------------------  --------  --------------
10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.7  ok        50s
10.0.0.6  replica  10.0.0.5  -                   ok        50s
10.0.0.7  replica  10.0.0.5  -                   ok        50s
`,
  ],
  [
    'after the master was changed',
    {
      order: ids('10.0.0.6', '10.0.0.7', '10.0.0.5'),
      sinceUnixMs: NOW_UNIX_MS - 28_000,
    },
    `
Server    Role     Master    Replicas            Status    Last Changed
--------  -------  --------  ------------------  --------  --------------
10.0.0.5  replica  10.0.0.6  -                   ok        28s
10.0.0.6  master   10.0.0.6  10.0.0.7, 10.0.0.5  ok        28s
10.0.0.7  replica  10.0.0.6  -                   ok        28s
`,
  ],
  [
    'minutes later',
    { sinceUnixMs: NOW_UNIX_MS - 850_000 },
    `
Server    Role     Master    Replicas            Status    Last Changed
--------  -------  --------  ------------------  --------  --------------
10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.7  ok        14m:10s
10.0.0.6  replica  10.0.0.5  -                   ok        14m:10s
10.0.0.7  replica  10.0.0.5  -                   ok        14m:10s
`,
  ],
  [
    'before the first group state',
    {
      order: ids('10.0.0.5'),
      master: null,
      sinceUnixMs: null,
      servers: [sampleServer({ role: null, status: { kind: 'claimsMaster' } })],
    },
    `
Server    Role    Master    Replicas    Status         Last Changed
--------  ------  --------  ----------  -------------  --------------
10.0.0.5  -       -         -           claims master  -
`,
  ],
  [
    'with only one server',
    { order: ids('10.0.0.5') },
    `
Server    Role    Master    Replicas    Status    Last Changed
--------  ------  --------  ----------  --------  --------------
10.0.0.5  master  10.0.0.5  -           ok        50s
`,
  ],
  [
    'with several servers on one host, sorted by port',
    { order: ['127.0.0.1:16379', '127.0.0.1:6379'].map(serverId) },
    `
Server           Role     Master           Replicas        Status    Last Changed
---------------  -------  ---------------  --------------  --------  --------------
127.0.0.1:6379   replica  127.0.0.1:16379  -               ok        50s
127.0.0.1:16379  master   127.0.0.1:16379  127.0.0.1:6379  ok        50s
`,
  ],
  [
    'with addresses of different lengths, sorted numerically',
    { order: ids('10.0.0.10', '9.255.0.1') },
    `
Server     Role     Master     Replicas    Status    Last Changed
---------  -------  ---------  ----------  --------  --------------
9.255.0.1  replica  10.0.0.10  -           ok        50s
10.0.0.10  master   10.0.0.10  9.255.0.1   ok        50s
`,
  ],
  [
    'with notes below',
    { order: ids('10.0.0.5'), notes: [warning('eth0 is down'), warning('eth1 is down')] },
    `
Server    Role    Master    Replicas    Status    Last Changed
--------  ------  --------  ----------  --------  --------------
10.0.0.5  master  10.0.0.5  -           ok        50s

On 10.0.0.5 eth0 is down.
On 10.0.0.5 eth1 is down.
`,
  ],
];

describe('the server table', () => {
  for (const [situation, changes, expected] of SAMPLES) {
    it(`is rendered exactly ${situation}`, () => {
      expect(`\n${tableOf(changes)}`).to.equal(expected);
    });
  }

  it('measures wide characters by their display width', () => {
    const lines = tableWith('停止中です').split('\n');
    expect(lines[1]).to.equal('--------  ------  --------  ------------------  ----------  --------------');
  });

  it('removes control characters, so that other programs cannot control the terminal', () => {
    expect(tableWith('bad\u001B[2J')).to.include('bad?[2J');
    expect(tableOf({ notes: [warning('a\u0007\nb')] })).to.include('\nOn 10.0.0.5 a??b.\n');
  });

  it('shows the name of each group when there are several', () => {
    const groups = [sampleGroup({ order: ids('10.0.0.5') }), sampleGroup({ group: 'billing', order: ids('10.0.0.6') })];
    expect(`\n${renderServerTables(groups)}`).to.equal(`
Group: telemetry
Server    Role    Master    Replicas    Status    Last Changed
--------  ------  --------  ----------  --------  --------------
10.0.0.5  master  10.0.0.5  -           ok        50s

Group: billing
Server    Role    Master    Replicas    Status    Last Changed
--------  ------  --------  ----------  --------  --------------
10.0.0.6  master  10.0.0.6  -           ok        50s
`);
  });
});
