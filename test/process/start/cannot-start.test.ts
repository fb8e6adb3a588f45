import { expect } from 'chai';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { makeCertificates } from '../../kit/certificates.js';
import { waitFor } from '../../kit/wait-for.js';
import { runToEnd } from '../../kit/process/programs.js';
import { Site } from '../../kit/process/site.js';
import { freshRedis } from '../../kit/servers/redis-server.js';
import { forwardTo } from '../../kit/servers/tcp-stub.js';

describe('quorated that cannot start', () => {
  let site: Site;
  let squatter: Server | null = null;

  beforeEach(() => {
    site = new Site({ hosts: 1 });
  });

  afterEach(async () => {
    squatter?.close();
    squatter = null;
    await site.close();
  });

  const start = async () => await runToEnd('quorated', '--config', site.writeConfig(1));
  const stateFile = () => join(site.dataDir(1), 'state.json');

  for (const [port, key] of [
    [26379, 'resp_port'],
    [8379, 'http_port'],
  ] as const) {
    it(`names the port that is in use (${key}), gives a hint, and writes nothing`, async () => {
      squatter = createServer().listen(port, site.address(1));
      const { code, output } = await start();
      expect(code).to.equal(1);
      expect(output).to.include(`127.0.5.1:${port}`).and.include('[E_PORT_IN_USE]').and.include(key);
      expect(existsSync(site.dataDir(1))).to.equal(false);
    });

    it(`does not change an existing data_dir when the port is in use (${key})`, async () => {
      squatter = createServer().listen(port, site.address(1));
      mkdirSync(site.dataDir(1));
      expect((await start()).code).to.equal(1);
      expect(readdirSync(site.dataDir(1))).to.deep.equal([]);
    });
  }

  it('reports every error in the configuration with line, key, value and the allowed values, and starts nothing', async () => {
    const file = site.writeConfig(1, { group: { down_afer: '1s', max_lag: '1mb' } });
    const { code, output } = await runToEnd('quorated', '--config', file);
    expect(code).to.equal(64);
    expect(output).to.match(
      /quorate-1\.yaml:\d+:\d+ +groups\[0\]: unknown key "down_afer"; did you mean "down_after"\?/,
    );
    expect(output).to.match(/quorate-1\.yaml:\d+:\d+ +groups\[0\]\.max_lag: .*\(found "1mb"\); .*MB/);
    expect(existsSync(site.dataDir(1))).to.equal(false);
  });

  it('leaves a server behind a forwarded port as it is, and names the options', async () => {
    const server = await freshRedis();
    const forwarder = await forwardTo(server, site.address(1));
    try {
      const { code, output } = await start();
      expect(code).to.equal(64);
      expect(output)
        .to.include(`is forwarded to ${server.id}`)
        .and.include('--network host')
        .and.include('watchdog: false');
      expect(await server.cli('SET', 'key', '1')).to.equal('OK');
    } finally {
      await Promise.all([forwarder.close(), server.kill('SIGKILL')]);
    }
  });

  /** The state file that a monitor has written. */
  let valid = '';
  const whole = async (): Promise<string> => {
    const monitor = await site.startMonitor(1);
    await waitFor('a state file', () => existsSync(stateFile()));
    await monitor.stop(3000);
    await waitFor('the exit of the guard', () => !existsSync(join(site.dataDir(1), 'fence.sock')));
    return readFileSync(stateFile(), 'utf8');
  };
  // One case for each exit code. The other kinds of damage are in test/unit/store/store.test.ts.
  const spoilt: readonly (readonly [string, (text: string) => string, string])[] = [
    ['was cut off', (text) => text.slice(0, text.length / 2), 'E_STATE_UNREADABLE'],
    ['is of a newer Quorate', (text) => text.replace(/"level": \d+,/, '"level": 99,'), 'E_STATE_LEVEL'],
  ];
  for (const [what, spoil, codeName] of spoilt) {
    it(`refuses a state file that ${what}, gives a hint, and does not change the file`, async () => {
      const text = spoil((valid ||= await whole()));
      mkdirSync(site.dataDir(1), { recursive: true });
      writeFileSync(stateFile(), text);
      const files = readdirSync(site.dataDir(1));
      const { code, output } = await start();
      expect(code).to.equal(codeName === 'E_STATE_LEVEL' ? 64 : 1);
      expect(output).to.include(stateFile()).and.include(`[${codeName}]`).and.include('Nothing was changed.');
      expect(readFileSync(stateFile(), 'utf8')).to.equal(text);
      expect(readdirSync(site.dataDir(1))).to.deep.equal(files);
    });
  }

  it('refuses an invalid certificate, and writes nothing', async () => {
    const file = join(site.dir, 'ca.pem');
    writeFileSync(file, 'no certificate');
    mkdirSync(site.dataDir(1));
    const tls = { ca_file: file, cert_file: file, key_file: file };
    const { code, output } = await runToEnd('quorated', '--config', site.writeConfig(1, { group: { tls } }));
    expect(code).to.equal(64);
    expect(output).to.include('[E_CONFIG');
    expect(readdirSync(site.dataDir(1))).to.deep.equal([]);
  });

  it('refuses a key that belongs to another certificate, and writes nothing', async () => {
    const [one, other] = [await makeCertificates(site.addresses), await makeCertificates(site.addresses)];
    mkdirSync(site.dataDir(1));
    const tls = { ca_file: one.files.ca, cert_file: one.files.cert, key_file: other.files.key };
    const { code, output } = await runToEnd('quorated', '--config', site.writeConfig(1, { group: { tls } }));
    await Promise.all([one.remove(), other.remove()]);
    expect(code).to.equal(64);
    expect(output).to.include('[E_CONFIG]');
    expect(readdirSync(site.dataDir(1))).to.deep.equal([]);
  });

  it('refuses a data_dir that another monitor uses, and does not disturb that monitor', async () => {
    await site.startServer(1);
    const first = await site.startMonitor(1);
    await site.settle();
    const other = join(site.dir, 'other.yaml');
    const config = readFileSync(site.writeConfig(1), 'utf8');
    writeFileSync(other, config.replace('address: 127.0.5.1', 'address: 127.0.5.9'));
    const { code, output } = await runToEnd('quorated', '--config', other);
    expect(code).to.equal(1);
    expect(output).to.include('[E_STATE_LOCKED]').and.include(`process ${first.pid()}`);
    await site.settle();
    expect(first.isAlive()).to.equal(true);
  });
});
