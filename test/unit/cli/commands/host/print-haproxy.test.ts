import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { makeCertificates } from '../../../../kit/certificates.js';
import { runCommand } from '../../../../kit/run-command.js';
import { ts } from '../../ts-bed.js';

const GROUPS = `groups:
  - { name: telemetry, servers: [10.0.0.5, 10.0.0.6, 10.0.0.7] }
  - { name: reports, engine: app, servers: [10.0.0.5, 10.0.0.6] }
  - { name: events, servers: ["fd00::8", 10.0.0.6:7000, 10.0.0.9:7000, "[fd00::9]:7000", "[fd00::9]:7001"] }
`;

describe('ts print haproxy', () => {
  let dir: string;
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'quorate-print-'));
  });
  afterEach(() => rmSync(dir, { recursive: true }));

  function print(words: readonly string[] = [], tls = '') {
    const file = join(dir, 'quorate.yaml');
    const peers = '[10.0.0.6, 10.0.0.7, "fd00::8", "fd00::9"]';
    const settings = `{ address: 10.0.0.5, http_port: 9000, peers: ${peers}, without_secret: anybody-may-command, data_dir: ${dir}${tls} }`;
    writeFileSync(file, `monitor: ${settings}\n${GROUPS}`);
    return ts(['print', 'haproxy', '--config', file, ...words]);
  }

  /** Fails for a file that HAProxy refuses, or about which it warns. */
  async function expectAccepted(text: string): Promise<void> {
    const file = join(dir, 'haproxy.cfg');
    writeFileSync(file, text);
    await runCommand('/usr/sbin/haproxy', ['-c', '-dW', '-f', file]);
  }

  it('generates a file that HAProxy accepts, with two listeners per group', async () => {
    const { exitCode, stdout } = await print();
    expect(exitCode).to.equal(0);
    await expectAccepted(stdout);
    const listeners = [...stdout.matchAll(/^listen (\S+)\n +bind (\S+)/gm)].map(
      ([, name, place]) => `${name} ${place}`,
    );
    expect(stdout).to.include('option httpchk OPTIONS /health?group=reports\n');
    expect(listeners).to.deep.equal([
      'telemetry-master 127.0.0.1:5000',
      'telemetry-replicas 127.0.0.1:5001',
      'reports-master 127.0.0.1:5002',
      'reports-all 127.0.0.1:5003',
      'events-master 127.0.0.1:5004',
      'events-replicas 127.0.0.1:5005',
    ]);
  });

  it("checks a group by name on the monitors' HTTP port", async () => {
    const { stdout } = await print(['--group', 'telemetry']);
    expect(stdout).to.include('option httpchk OPTIONS /primary?group=telemetry\n');
    expect(stdout).to.include('option httpchk OPTIONS /replica?group=telemetry\n');
    expect(stdout.match(/default-server check port 9000 /g)).to.have.length(2);
    expect(stdout.match(/^ +server .*/gm)?.slice(0, 3)).to.deep.equal([
      '    server 10.0.0.5 10.0.0.5:6379',
      '    server 10.0.0.6 10.0.0.6:6379',
      '    server 10.0.0.7 10.0.0.7:6379',
    ]);
  });

  it('gives a group the same ports when it is printed alone', async () => {
    const { stdout } = await print(['--group', 'events']);
    await expectAccepted(stdout);
    expect(stdout.match(/^ +bind .*/gm)).to.deep.equal(['    bind 127.0.0.1:5004', '    bind 127.0.0.1:5005']);
  });

  it('lists the servers that have no monitor to answer health checks', async () => {
    const { stdout } = await print(['--group', 'events']);
    const marked = [...stdout.matchAll(/# Check: the next server gets no connections.*\n +server \S+ (\S+)/g)];
    expect(marked.slice(0, 3).map(([, server]) => server)).to.deep.equal([
      '10.0.0.9:7000',
      '[fd00::9]:7000',
      '[fd00::9]:7001',
    ]);
  });

  it('checks the monitors over TLS if enabled, and verifies their certificates', async () => {
    const certificates = await makeCertificates(['10.0.0.5']);
    const { files } = certificates;
    const own = `, tls: { cert_file: ${files.cert}, key_file: ${files.key}`;
    const named = await print([], `${own}, ca_file: ${files.ca} }`);
    await expectAccepted(named.stdout);
    expect(named.stdout).to.include(`check port 9000 check-ssl verify required ca-file "${files.ca}" inter 500ms`);
    const unnamed = await print([], `${own} }`);
    expect(unnamed.stdout).to.include('check-ssl verify required ca-file "@system-ca"');
    await certificates.remove();
  });

  it('refuses an unknown group', async () => {
    const { exitCode, stdout, stderr } = await print(['--group', 'nope']);
    expect([exitCode, stdout]).to.deep.equal([64, '']);
    expect(stderr).to.include('there is no group "nope" [E_UNKNOWN_GROUP]').and.include('telemetry, reports, events');
  });

  it('wraps the file in JSON with --json', async () => {
    expect(JSON.parse((await print(['--json'])).stdout)).to.deep.equal({ text: (await print()).stdout });
  });
});
