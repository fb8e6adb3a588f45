import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { expect } from 'chai';
import { monitorId, serverId } from '../../../sentinel/index.js';
import { ROOT } from '../../../tools/root.js';
import { makeCertificates } from '../../kit/certificates.js';
import { startHttpBed, type HttpBed } from '../../kit/monitor/http-bed.js';
import { sampleMonitor, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { runCommand } from '../../kit/run-command.js';
import { ts } from '../../unit/cli/ts-bed.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const MONITORS = ['10.0.0.5', '10.0.0.6', '10.0.0.7', '[fd00::8]', '[fd00::9]'];
const GROUPS = {
  telemetry: ['10.0.0.5:6379', '10.0.0.6:6379', '10.0.0.7:6379'],
  reports: ['10.0.0.5:1', '10.0.0.6:1'],
  events: ['[fd00::8]:6379', '10.0.0.6:7000', '10.0.0.9:7000', '[fd00::9]:7000', '[fd00::9]:7001'],
};

describe('ts print haproxy', () => {
  const at = useTempDirectory();
  let bed: HttpBed;
  beforeEach(async () => {
    bed = await startHttpBed();
    const monitors = MONITORS.map((host) => sampleMonitor({ monitor: monitorId(`${host}:26379`) }));
    bed.supervisor.snapshots = Object.entries(GROUPS).map(([group, servers]) =>
      sampleSnapshot({ group, monitors, order: servers.map(serverId) }),
    );
    const settings = { quorum: 2, downAfterMs: 5000, parallelSyncs: 1 };
    bed.supervisor.settings = (group) => ({ ...settings, engine: group === 'reports' ? 'app' : 'redis' });
  });
  afterEach(() => bed.server.close());

  /** The file lists a server that has since been replaced. */
  function print(words: readonly string[] = [], tls = '', port = bed.server.port) {
    const file = at('quorate.yaml');
    const groups = '[{ name: telemetry, servers: [10.0.0.4, 10.0.0.5, 10.0.0.6] }]';
    writeFileSync(file, `monitor: { address: 127.0.0.1, http_port: ${port}${tls} }\ngroups: ${groups}\n`);
    return ts(['print', 'haproxy', '--config', file, ...words]);
  }

  /** Fails for a file that HAProxy refuses, or about which it warns. */
  async function expectAccepted(text: string): Promise<void> {
    const file = at('haproxy.cfg');
    writeFileSync(file, text);
    await runCommand('/usr/sbin/haproxy', ['-c', '-dW', '-f', file]);
  }

  it('omits a group with engine: service, unless it is selected', async () => {
    const settings = { quorum: 2, downAfterMs: 5000, parallelSyncs: 1 };
    bed.supervisor.settings = (group) => ({ ...settings, engine: group === 'reports' ? 'service' : 'redis' });
    expect((await print()).stdout)
      .to.include('listen telemetry')
      .and.not.include('listen reports');
    expect((await print(['--group', 'reports'])).stdout).to.include('listen reports');
  });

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

  it("checks the current servers of a group by its name, on the monitors' HTTP port", async () => {
    const { stdout } = await print(['--group', 'telemetry']);
    expect(stdout).to.include('option httpchk OPTIONS /primary?group=telemetry\n');
    expect(stdout).to.include('option httpchk OPTIONS /replica?group=telemetry\n');
    expect(stdout.match(new RegExp(`default-server check port ${bed.server.port} `, 'g'))).to.have.length(2);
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

  it('binds the given addresses, for all groups or for one', async () => {
    const { stdout } = await print(['--bind', '10.0.0.20', 'fd00::20', '--bind', 'reports=*:8181']);
    await expectAccepted(stdout);
    expect(stdout.match(/(?<=^ +bind ).*/gm)?.slice(0, 4)).to.deep.equal([
      '10.0.0.20:5000,[fd00::20]:5000',
      '10.0.0.20:5001,[fd00::20]:5001',
      '*:8181',
      '*:8182',
    ]);
  });

  for (const [bind, problem] of [
    ['*:8181', 'port 8181 is bound twice, for telemetry and for reports'],
    ['reports=*:5001', 'port 5001 is bound twice'],
    ['reports=*:65535', 'needs two consecutive ports'],
    ['nope=*', 'is not among the groups'],
    ['* ssl', 'is not an address'],
    ['*:0', 'is not an address'],
  ] as const) {
    it(`refuses --bind ${bind}`, async () => {
      const { exitCode, stdout, stderr } = await print(['--bind', bind]);
      expect([exitCode, stdout]).to.deep.equal([64, '']);
      expect(stderr).to.include(problem);
    });
  }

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
    const certificates = await makeCertificates(['127.0.0.1']);
    const { files, cert, key } = certificates;
    const proxy = createServer({ cert, key }, (socket) =>
      pipeline(socket, connect(bed.server.port, bed.host), socket, () => undefined),
    );
    await once(proxy.listen(0, bed.host), 'listening');
    const { port } = proxy.address() as AddressInfo;
    try {
      const { stdout } = await print([], `, tls: { ca_file: ${files.ca} }`, port);
      await expectAccepted(stdout);
      expect(stdout).to.include(`check port ${port} check-ssl verify required ca-file "${files.ca}" inter 500ms`);
      const config = at('quorate.yaml');
      writeFileSync(config, `monitor: { address: 127.0.0.1, http_port: ${port}, tls: {} }`);
      const trusting = [`NODE_EXTRA_CA_CERTS=${files.ca}`, join(ROOT, 'bin/ts')];
      const unnamed = await runCommand('env', [...trusting, 'print', 'haproxy', '--config', config]);
      expect(unnamed).to.include('check-ssl verify required ca-file "@system-ca"');
    } finally {
      proxy.close();
      await certificates.remove();
    }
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
