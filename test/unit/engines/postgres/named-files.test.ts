import { chownSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'chai';
import { postgresSetup } from '../../../../src/engines/postgres/setup/setup.js';
import { errorMessage } from '../../../../src/platform/errors.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';
import { settingsOf } from './kit.js';

type Files = Readonly<Record<string, string>>;

const NOBODY = 65_534;
const CONF = 'etc/postgresql.conf';
const HBA = 'etc/pg_hba.conf';
const AUTO = 'data/postgresql.auto.conf';

describe("the files that the master's PostgreSQL configuration names", () => {
  const at = useTempDirectory();

  /** Replaces the host in the test's directory. In the files, `~` stands for that directory. */
  function install(files: Files, configFile: string) {
    rmSync(at(), { recursive: true });
    const database = { 'data/PG_VERSION': '15', 'data/global/pg_control': '12345678', [configFile]: 'port = 5432' };
    for (const [name, text] of Object.entries({ ...database, [HBA]: '', ...files })) {
      mkdirSync(dirname(at(name)), { recursive: true });
      writeFileSync(at(name), text.replaceAll('~', at()));
    }
    for (const name of process.getuid?.() === 0 ? ['', 'data', 'etc', HBA] : []) chownSync(at(name), NOBODY, NOBODY);
    const paths = { data_dir: at('data'), bin_dir: at('bin'), config_file: at(configFile) };
    return { engineKeys: { postgres: settingsOf(paths) }, servers: [], auth: null, tls: null };
  }

  /** What a host with the files `own` is refused for; null if it may join. */
  async function lacking(masters: Files, own: Files = {}, configFile = CONF, forged = {}): Promise<string | null> {
    const description = { ...(postgresSetup.describe?.(install(masters, CONF)) as object), ...forged };
    const group = install(own, configFile);
    const [found] = await postgresSetup.find({ configFiles: [at()], known: [{ group, port: 5432 }] });
    if (found === undefined) throw new Error('found no server');
    const host = {
      address: '10.0.0.6',
      directory: at(),
      currentPassword: null,
      isService: false,
      hasVirtualAddress: false,
    };
    return found.planReplica({ ...host, group, description, replacesData: false }).then(
      () => null,
      (error: unknown) =>
        errorMessage(error)
          .replace(/^.*? names: /, '')
          .replaceAll(at(), '~'),
    );
  }

  it('must be on a joining host, if they are certificates and TLS is on', async () => {
    const lines = "ssl_cert_file = '~/etc/it''s.crt' # own\nSSL_KEY_FILE '~/etc/a.key'\n#ssl_ca_file = '~/ca'\n";
    const masters = { [CONF]: `ssl = on\n${lines}` };
    expect(await lacking(masters)).to.equal("~/etc/it's.crt (ssl_cert_file), ~/etc/a.key (ssl_key_file)");
    expect(await lacking(masters, { "etc/it's.crt": '', 'etc/a.key': '' })).to.equal(null);
    expect(await lacking({ [CONF]: `ssl = off\n${lines}` })).to.equal(null);
  });

  it('are never written outside the directory of the configuration', async () => {
    const files = { '../../.profile.conf': '' };
    expect(await lacking({ [CONF]: '' }, {}, CONF, { files })).to.include('is no configuration file below');
  });

  it('need not be there if a clone includes them, or a later line overrides them', async () => {
    const lines = "ssl = on\nssl_cert_file = server.crt\nssl_key_file = '~/data/a.key'\nssl_ca_file = '~/ca'";
    expect(await lacking({ [CONF]: lines, [AUTO]: "ssl_ca_file = ''" })).to.equal(null);
  });

  it('include the included files that are not copied, and what those name', async () => {
    const masters = {
      [CONF]: "include 'copied.conf'\ninclude '../site.conf'\ninclude_if_exists 'none'\ninclude_dir 'conf.d'",
      'etc/copied.conf': 'ssl = true',
      'site.conf': "ssl_crl_file = '~/old.crl'",
      'etc/conf.d/tls.conf': "ssl_crl_file = '~/new.crl'",
    };
    expect(await lacking(masters)).to.equal(
      '~/site.conf (include), ~/etc/conf.d (include_dir), ~/new.crl (ssl_crl_file)',
    );
  });

  it('include preloaded libraries', async () => {
    const masters = { [CONF]: `shared_preload_libraries = 'a, "$libdir/b",elsewhere'`, 'lib/a.so': '', 'lib/b.so': '' };
    expect(await lacking(masters, { 'lib/a.so': '' })).to.equal('~/lib/b.so (shared_preload_libraries)');
  });

  it('are only those of ALTER SYSTEM for a host that keeps its own configuration', async () => {
    const masters = { [CONF]: "ssl = on\nssl_cert_file = '~/a.crt'", [AUTO]: "ssl_ca_file = '~/ca'" };
    expect(await lacking(masters, {}, 'other/postgresql.conf')).to.equal('~/ca (ssl_ca_file)');
  });
});
