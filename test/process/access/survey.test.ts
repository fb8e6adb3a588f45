import { X509Certificate } from 'node:crypto';
import { chownSync, readdirSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { lastEndMs } from '../../../src/config/checks/certificate-checks.js';
import type { GroupConfig } from '../../../src/config/config.js';
import { createSurvey } from '../../../src/host/preflight/survey.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { findPostgres, PostgresHost } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { makeCertificates, makeExpired, type Certificates } from '../../kit/certificates.js';
import { sampleHostFile } from '../../kit/monitor/sample-host-file.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { startRedis, stopAllRedis } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

describe('the survey of a host', () => {
  const survey = createSurvey({ timers });
  const host = freshHost();
  const group = sampleHostFile().config.groups[0] as GroupConfig;
  let certificates: Certificates;
  const at = useTempDirectory();

  before(async () => void (certificates = await makeCertificates([host])));
  afterEach(stopAllRedis);
  after(() => certificates.remove());

  it('measures an fsync without leaving a file, and hides the identifier of the machine', async () => {
    expect(await survey.fsyncMs(at())).to.be.above(0);
    expect([readdirSync(at()), await survey.fsyncMs(at('missing'))]).to.deep.equal([[], null]);
    const machine = await survey.machine();
    expect(machine).to.match(/^[\da-f]{16}$/);
    expect(readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').replaceAll('-', '')).not.to.include(machine);
  });

  it('finds whether Redis has persistence', async () => {
    const server = await startRedis({ host, port: 6379 });
    await waitFor('no persistence', async () => (await survey.isPersistent(server.id, group)) === false);
    await server.cli('CONFIG', 'SET', 'save', '3600 1');
    await waitFor('persistence', async () => (await survey.isPersistent(server.id, group)) === true);
  });

  it('reads the chain of a Redis server that requires a client certificate', async () => {
    const { redisLines, ca, cert, key } = certificates;
    await startRedis({ host, port: 6379, args: ['tls-port 6380', ...redisLines] });
    const secured = { ...group, tls: { ca, cert, key, isVerified: true } };
    // The CA was created first, with the same lifetime.
    const endMs = Date.parse(new X509Certificate(ca).validTo);
    await waitFor(
      'the chain',
      async () => (await survey.certificateEndMs(serverId(`${host}:6380`), secured)) === endMs,
    );
    expect(await survey.certificateEndMs(serverId(`${host}:6381`), secured)).to.equal(null);
  });

  it('reads the expired certificate of a PostgreSQL server', async () => {
    await makeExpired(at(), host);
    const [cert, key] = [at('cert'), at('key')];
    const lines = [`listen_addresses = '${host}'`, 'ssl = on', `ssl_cert_file = '${cert}'`, `ssl_key_file = '${key}'`];
    const server = new PostgresHost({ dir: at(), binDir: findPostgres(), lines });
    for (const file of [cert, key]) chownSync(file, server.owner.uid, server.owner.gid);
    await server.create();
    const secured = {
      ...group,
      engine: 'postgres',
      tls: { ca: null, cert: null, key: null, isVerified: true },
    } as const;
    const endMs = Date.parse('2020-01-02T00:00:00Z');
    const read = () => survey.certificateEndMs(serverId(`${host}:5432`), secured);
    try {
      await waitFor('the certificate', async () => (await read()) === endMs);
    } finally {
      await server.run(['pg_ctl', 'stop', '-s', '-m', 'immediate', '-D', server.dataDir]);
    }
    const expired = readFileSync(cert, 'utf8');
    expect([expired, expired + certificates.ca, ''].map(lastEndMs)).to.deep.equal([
      endMs,
      lastEndMs(certificates.ca),
      null,
    ]);
  });
});
