import { expect } from 'chai';
import {
  optionsIn,
  remoteCommand,
  whyNotReached,
} from '../../../../../../src/engines/postgres/agent/pgbackrest/repository-host.js';
import type { PgBackRestSettings } from '../../../../../../src/engines/postgres/host/keys.js';

const logWith = (options: string, ...more: string[]) => [`P00   INFO: check command begin 2.45: ${options}`, ...more];

describe('the command for a repository host', () => {
  const commandFor = (options: string, shell: readonly string[] = []) => {
    const settings = { program: '/usr/bin/pgbackrest', repository_shell: shell } as PgBackRestSettings;
    return remoteCommand(settings, optionsIn(logWith(options)), ['--stanza=main', 'backup']);
  };

  it('is not needed if only another repository has a host', () => {
    expect(commandFor('--repo1-path=/mnt --repo2-host=far')).to.equal(null);
  });

  it("uses pgBackRest's defaults, and quotes only what a shell would split", () => {
    expect(commandFor('--repo1-host=far --repo1-host-config="/etc/a b.conf"')?.slice(-2)).to.deep.equal([
      'pgbackrest@far',
      "/usr/bin/pgbackrest '--config=/etc/a b.conf' --stanza=main backup",
    ]);
  });

  it('needs a shell of its own beside TLS', () => {
    const options = '--repo1-host=far --repo1-host-type=tls --repo1-host-port=8432';
    expect(() => commandFor(options)).to.throw('repository_shell');
    expect(commandFor(options, ['rsh', 'far'])?.slice(1, -1)).to.deep.equal(['rsh', 'far']);
  });
});

describe('the check of a repository host', () => {
  const [both, warning] = ['--pg1-host=192.0.2.1 --pg2-host=127.0.0.1', 'WARN: unable to check'];

  it('passes while only another server is unreachable', async () => {
    expect(await whyNotReached(logWith(both, `${warning} pg1: refused`), [])).to.equal(null);
    expect(await whyNotReached(logWith(both, `${warning} pg2: refused`), [])).to.contain('as pg2 (refused)');
  });

  it('needs an address of this host, which may be a virtual one', async () => {
    expect(await whyNotReached(logWith('--pg1-host=192.0.2.1'), [])).to.contain('does not list this host');
    expect(await whyNotReached(logWith('--pg1-host=192.0.2.1'), ['192.0.2.1'])).to.equal(null);
  });
});
