import { mkdtempSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { redisBackupTool } from '../../../../../src/engines/redis/backup/backup-tool.js';
import { AppError } from '../../../../../src/platform/errors.js';
import type { RedisTls } from '../../../../../src/engines/redis/connection/socket.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { answered } from '../../../../kit/contract/engine-contract.js';
import { makeCertificates, type Certificates } from '../../../../kit/certificates.js';
import { freshHost } from '../../../../kit/servers/loopback.js';
import { startRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { attach, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { closeAll } from '../redis-bed.js';
import { serverId } from '../../../../../sentinel/index.js';

describe('Redis over TLS', () => {
  const hosts = [freshHost(), freshHost(), freshHost()] as const;
  let certificates: Certificates;
  let tls: RedisTls;

  before(async () => {
    certificates = await makeCertificates(hosts.slice(0, 2));
    tls = { ca: certificates.ca, cert: certificates.cert, key: certificates.key, rejectUnauthorized: true };
  });
  afterEach(closeAll);
  after(() => certificates.remove());

  const startTls = (host: string): Promise<RedisProcess> =>
    startRedis({
      host,
      port: 6379,
      cliArgs: [...certificates.cliArgs, '--sni', hosts[0]],
      args: ['port 0', 'tls-port 6379', 'tls-replication yes', ...certificates.redisLines],
    });

  it('can be backed up and restored, with a password and an append-only file', async () => {
    const server = await startTls(hosts[0]);
    const cli = (...args: string[]) => server.cli('--no-auth-warning', '-a', 'secret', ...args);
    await server.cli('CONFIG', 'SET', 'appendonly', 'yes', 'requirepass', 'secret');
    const tool = redisBackupTool(
      {
        auth: { user: null, password: 'secret' },
        tls: { ...tls, isVerified: true },
        engineKeys: { renamed_commands: [], scratch_server: [] },
      },
      {
        local: server.id,
        timers: systemTimers,
        searchPath: process.env['PATH'] ?? '',
        signal: new AbortController().signal,
        onPercent: () => undefined,
      },
    );
    const directory = mkdtempSync(join(server.dir, 'backup'));
    await cli('SET', 'key', 'old');
    await tool.take(directory, { kind: 'backup', source: server.id, configuration: '', expires: true });
    expect(await tool.verify(directory)).to.equal('a scratch server has loaded 1 key');
    await cli('SET', 'key', 'new');
    await tool.load?.(directory);
    await server.restart();
    expect([await cli('GET', 'key'), await cli('CONFIG', 'GET', 'tls-replication')]).to.deep.equal([
      'old',
      'tls-replication\nyes',
    ]);
    expect(await cli('SET', 'key', 'lost')).to.contain('NOREPLICAS');

    truncateSync(join(directory, 'dump.rdb'), 100);
    expect(await tool.verify(directory).catch(String)).to.contain('a scratch server cannot load it');
  });

  it('reports a killed process as refused immediately', async () => {
    const master = await startTls(hosts[0]);
    const server = attach(master.id, { tls });
    answered(await server.probe(TIMEOUT_MS));
    const lost = new Promise<void>((resolve) => server.onConnectionLost(resolve));
    await master.kill('SIGKILL');
    await lost;
    expect(await server.probe(TIMEOUT_MS)).to.deep.equal({ kind: 'refused' });
  });

  const probeWith = async (host: string, changes: Partial<RedisTls>) => {
    const master = await startTls(host);
    return attach(master.id, { tls: { ...tls, ...changes } }).probe(TIMEOUT_MS);
  };

  it('refuses a certificate from another CA', async () => {
    expect(await probeWith(hosts[0], { ca: null })).to.deep.include({ kind: 'faulty', fault: 'tls-error' });
  });

  it('refuses a certificate for another address', async () => {
    expect(await probeWith(hosts[2], {})).to.deep.include({ kind: 'faulty', fault: 'tls-error' });
  });

  it('accepts every certificate with `verify: false`', async () => {
    answered(await probeWith(hosts[2], { ca: null, rejectUnauthorized: false }));
  });

  it('reports that the server requires a client certificate', async () => {
    const result = await probeWith(hosts[0], { cert: null, key: null });
    expect(result).to.deep.include({ kind: 'faulty', fault: 'no-permission' });
  });

  it('reports silence if only one side uses TLS', async () => {
    const secured = await startTls(hosts[0]);
    expect((await attach(secured.id).probe(300)).kind).to.be.oneOf(['silent', 'faulty']);
    const plain = await startRedis({ host: hosts[1], port: 6379 });
    expect((await attach(plain.id, { tls }).probe(300)).kind).to.be.oneOf(['silent', 'faulty']);
  });

  it('refuses an unreadable certificate before it starts anything', () => {
    expect(() => attach(serverId(`${hosts[0]}:6379`), { tls: { ...tls, cert: 'no PEM' } })).to.throw(AppError);
  });
});
