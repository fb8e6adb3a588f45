import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { dropInText } from '../../../../src/engines/postgres/setup/agent-access.js';
import { trustRules } from '../../../../src/engines/postgres/host/trust-rules.js';
import { parseSyncNames } from '../../../../src/engines/postgres/sql/sync-names.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

describe('a value of synchronous_standby_names', () => {
  for (const [value, count, names] of [
    ['', 0, []],
    ['*', 1, ['*']],
    ['a, "b,""c"', 1, ['a', 'b,"c']],
    ['2(a,b)', 2, ['a', 'b']],
    ['first 1 (a)', 1, ['a']],
    ['ANY 3 (a, b, c)', 3, ['a', 'b', 'c']],
  ] as const) {
    it(`'${value}' waits for ${count}`, () => expect(parseSyncNames(value)).to.deep.equal({ needed: count, names }));
  }
});

describe('the rules that need no password', () => {
  const at = useTempDirectory();

  it('are those for other hosts, also in included files and on continued lines', () => {
    const lines = [
      'local all all trust',
      'host all all 127.0.0.1/32 trust',
      'host all all ::1/128 trust',
      '# host all all all trust',
      'host trust trust all scram-sha-256 # trust',
      'hostssl all all all trust clientcert=verify-full',
      'host a, b "c d" 10.0.0.0 \\',
      '  255.0.0.0 trust',
      'include more.conf',
      'hostnossl all all ::1/0 trust',
    ];
    writeFileSync(at('pg_hba.conf'), lines.join('\n'));
    writeFileSync(at('more.conf'), 'include pg_hba.conf\nhost replication all samenet trust\n');
    expect(trustRules(at('pg_hba.conf'))).to.deep.equal([
      `${at('pg_hba.conf')}:7: host a, b "c d" 10.0.0.0 255.0.0.0 trust`,
      `${at('more.conf')}:2: host replication all samenet trust`,
      `${at('pg_hba.conf')}:10: hostnossl all all ::1/0 trust`,
    ]);
  });
});

describe("the drop-in for the agent's unit", () => {
  const linesOf = (...written: string[]) => dropInText(written, [])?.trim().split('\n').slice(2);

  it("is not needed for Debian's paths, or for /srv", () => {
    expect(linesOf('/var/lib/postgresql/15', '/etc/postgresql/15/main', '/srv/wal', '/usrdata')).to.equal(undefined);
  });

  it('opens the outermost protected directories, so that the data directory is no mount point', () => {
    expect(linesOf('/home/pg', '/home/pg/data', '/usr/local/w 1%')).to.deep.equal([
      'ProtectHome=read-only',
      'ReadWritePaths="-/home/pg"',
      'ReadWritePaths="-/usr/local/w 1%%"',
    ]);
  });
});
