import { appendFileSync, copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { advised } from '../../kit/suggested-commands.js';
import { GROUP, Site } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';
import { tokenIn, ts, tsWithOperator } from '../../kit/process/programs.js';

describe('ts setup and ts join with servers that accept only TLS', () => {
  let site: Site;
  let certificates: Certificates;
  let token = '';

  const etc = (n: number, name = ''): string => join(site.dir, `etc-${n}`, name);
  const joining = (n: number) => run(n, 'join', site.address(1));

  async function run(n: number, ...words: readonly string[]) {
    const config = ['--config', etc(n, 'quorate.yaml')];
    const host = ['--address', site.address(n), '--data-dir', site.dataDir(n), ...config];
    const server = ['--server-config', join(site.server(n).dir, 'redis.conf')];
    const requests = { 'Start the monitor now': () => site.launch(n, 'quorated', config) };
    return {
      n,
      ...(await tsWithOperator([...words, '--yes', '--timeout', '60', ...host, ...server], requests, token)),
    };
  }

  before(async () => {
    site = new Site({ hosts: 5 });
    certificates = await makeCertificates(site.addresses.slice(0, 3));
    const { redisLines, cliArgs } = certificates;
    const args = ['protected-mode yes', 'port 0', 'tls-port 6379', ...redisLines];
    await site.startServer(1, { args, cliArgs });
    for (const n of [2, 3, 4]) await site.startServer(n, { args: [...args, 'tls-replication yes'], cliArgs });
    await site.startServer(5);
  });

  after(() => Promise.all([site.close(), certificates.remove()]));

  it('creates a cluster that verifies its servers, after advice that works', async () => {
    const setUp = () => run(1, 'setup', '--group', GROUP);
    await site.server(1).cli(...advised('CONFIG SET tls-replication yes', (await setUp()).output).split(' '));
    await site.server(1).cli('CONFIG', 'REWRITE');
    await site.server(1).cli('SET', 'kept', 'yes');
    const { code, output } = await setUp();
    expect(code, output).to.equal(0);
    expect(readFileSync(etc(1, 'quorate.yaml'), 'utf8')).not.to.include('verify');
    token = tokenIn(output) ?? output;
  });

  it('refuses a server with a certificate for other hosts, and one without TLS', async () => {
    const [invalid, plain] = await Promise.all([joining(4), joining(5)]);
    expect(invalid.output).to.match(/would not accept the certificate.*\n.*valid for 127\.0\.5\.4/);
    expect(plain.output).to.include('replicates with TLS, but this server does not');
    expect([4, 5].filter((n) => existsSync(etc(n)))).to.deep.equal([]);
  });

  it('lets a server keep its own certificate in spite of --tls', async () => {
    const { code, output } = await run(4, 'setup', '--tls', '--dry-run');
    expect(code, output).to.equal(0);
    expect(output).to.include('keeps its own certificate').and.not.to.include('issued-');
  });

  it('admits one of two hosts that use a token for one at the same moment, and leaves the other as it was', async () => {
    // The refused hosts have used up the first token.
    token = tokenIn((await ts('invite', '--config', etc(1, 'quorate.yaml'))).stdout) ?? '';
    const [first, second] = await Promise.all([joining(2), joining(3)]);
    const [joined, refused] = first.code === 0 ? [first, second] : [second, first];
    expect(joined.code, joined.output).to.equal(0);
    expect(refused.output).to.include(`it has been used by ${site.address(joined.n)}`);
    expect([existsSync(etc(refused.n)), await site.server(refused.n).cli('PING')]).to.deep.equal([false, 'PONG']);
    const login = ['--no-auth-warning', '-a', readFileSync(etc(1, 'redis-password'), 'utf8').trim()];
    const copied = async () => (await site.server(joined.n).cli(...login, 'GET', 'kept')) === 'yes';
    await waitFor("the master's data", copied, 60_000);
  });

  it('completes a --tls that was killed after it had saved redis.conf, and refuses to let an own certificate join', async () => {
    const issued = etc(5, 'issued-main');
    const lines = ['port 0', 'tls-port 6379', 'tls-replication yes', 'tls-auth-clients no'];
    const files = [
      `tls-cert-file ${issued}.pem`,
      `tls-key-file ${issued}.key`,
      `tls-ca-cert-file ${etc(5, 'authorities.pem')}`,
    ];
    mkdirSync(etc(5));
    for (const [name, from] of [
      ['issued-main.pem', 'tls-cert-file'],
      ['issued-main.key', 'tls-key-file'],
      ['authorities.pem', 'tls-ca-cert-file'],
    ] as const)
      copyFileSync(certificates.redisLines.find((line) => line.startsWith(from))?.split(' ')[1] ?? '', etc(5, name));
    appendFileSync(join(site.server(5).dir, 'redis.conf'), `\n${[...lines, ...files].join('\n')}\n`);
    const { code, output } = await run(5, 'setup', '--tls');
    expect(code, output).to.equal(0);
    expect(output).to.include('switch Redis on port 6379 to TLS');
    token = tokenIn(output) ?? output;
    expect((await run(4, 'join', site.address(5))).output).to.include('has its own certificate');
    expect(existsSync(etc(4))).to.equal(false);
  });
});
