import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import type { HostView } from '../../../../../src/host/preflight/host-view.js';
import { fakeHost, interfaceWith } from '../../../host/preflight/fake-host.js';
import { makeExpired } from '../../../../kit/certificates.js';
import { ts } from '../../ts-bed.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

const ADDRESSES = `virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }]`;

describe('ts check config, on a host', () => {
  const at = useTempDirectory();
  const file = () => at('quorate.yaml');

  function check(change: Partial<HostView>, { more = ADDRESSES, tls = '', words = [] as readonly string[] } = {}) {
    const text = `monitor: { address: 10.0.0.5, peers: [10.0.0.6, 10.0.0.7], data_dir: ${at()}, secret_file: secret${tls} }
groups:
  - name: telemetry
    engine: redis
    servers: [10.0.0.5, 10.0.0.6]
    ${more}
`;
    writeFileSync(file(), text);
    writeFileSync(at('secret'), 'sixteen characters and more', { mode: 0o600 });
    return ts(['check', 'config', file(), ...words], { host: fakeHost(change) });
  }

  const RIGHT = 'is valid: monitor 10.0.0.5:26379, groups telemetry (2 servers)\n';
  const down: Partial<HostView> = { inspectInterface: () => Promise.resolve(interfaceWith({ state: 'down' })) };

  it('reports that a host is ready', async () => {
    expect(await check({})).to.deep.equal({
      exitCode: 0,
      stdout: `${file()} ${RIGHT}this host is ready for 1 virtual address\n`,
      stderr: '',
    });
  });

  it('names each problem of the host with its location in the file, and exits with 1', async () => {
    const { exitCode, stdout, stderr } = await check(down);
    expect([exitCode, stdout]).to.deep.equal([1, `${file()} ${RIGHT}`]);
    expect(stderr.split('\n')).to.deep.equal([
      `problem: ${file()}:6:62  groups[0].virtual_addresses[0].interface: is down on this host (found "eth0"); ip link set eth0 up, and make that permanent`,
      'this host is not ready: 1 problem',
      '',
    ]);
  });

  it('exits with 0 if there are only warnings', async () => {
    const { exitCode, stdout, stderr } = await check({
      inspectInterface: () => Promise.resolve(interfaceWith({ own: [] })),
    });
    expect([exitCode, stdout]).to.deep.equal([0, `${file()} ${RIGHT}this host is ready for 1 virtual address\n`]);
    expect(stderr).to.match(/^warning: .*:6:36 {2}groups\[0\]\.virtual_addresses\[0\]\.address: is outside/);
  });

  it('exits with 1 if the certificate of the monitor has expired', async () => {
    await makeExpired(at(), '10.0.0.5');
    const tls = ', tls: { cert_file: cert, key_file: key }';
    for (const words of [[], ['--offline']]) {
      const { exitCode, stderr } = await check({}, { tls, words });
      expect(exitCode).to.equal(1);
      expect(stderr).to.match(/^warning: .*has expired.*\nthis monitor is not ready: its certificate has expired\n$/);
    }
  });

  const forbidden: Partial<HostView> = {
    isOwnAddress: () => {
      throw new Error('looked at the host');
    },
  };

  it('checks only the file with --offline', async () => {
    expect(await check(forbidden, { words: ['--offline'] })).to.deep.equal({
      exitCode: 0,
      stdout: `${file()} ${RIGHT}`,
      stderr: '',
    });
  });

  it('also checks the server if the host has no virtual address', async () => {
    const adviseOn: HostView['adviseOn'] = async () => [{ problem: 'is slow', hint: 'add a line' }];
    const { exitCode, stderr } = await check({ adviseOn }, { more: '' });
    expect(exitCode).to.equal(0);
    expect(stderr).to.match(
      /^warning: .*:5:15 {2}groups\[0\]\.servers\[0\]: is slow \(found "10.0.0.5"\); add a line\n$/,
    );
  });

  it('shows what Quorate will change by itself as a change, not as a warning', async () => {
    const adviseOn: HostView['adviseOn'] = async () => [
      { problem: 'will be cloned', hint: '', isPlanned: true },
      { problem: 'will get a setting', hint: 'restart it', isPlanned: true },
    ];
    expect(await check({ adviseOn }, { more: '' })).to.deep.include({
      exitCode: 0,
      stderr: 'change: this server will be cloned\nchange: this server will get a setting; restart it\n',
    });
  });

  it('reports that the file is for another host', async () => {
    expect(await check({ ...down, isOwnAddress: () => false })).to.deep.equal({
      exitCode: 0,
      stdout: `${file()} ${RIGHT}`,
      stderr: 'note: 10.0.0.5 is not an address of this host, so only the file was checked\n',
    });
  });

  it('reports problems as JSON with the same exit code', async () => {
    const { exitCode, stdout, stderr } = await check(down, { words: ['--json'] });
    expect([exitCode, stderr]).to.deep.equal([1, '']);
    expect(JSON.parse(stdout)).to.nested.include({
      file: file(),
      is_ok: false,
      'messages[2]': 'this host is not ready: 1 problem',
    });
  });
});
