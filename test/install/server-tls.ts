import { expect } from 'chai';
import { issueCertificate } from '../../src/cli/commands/setup/authority.js';
import { advised } from '../kit/suggested-commands.js';
import type { DebianHost } from './debian-host.js';
import { followAdvice, lacks } from './follow-advice.js';
import { InstallSite } from './site.js';

/** How the tests reach the servers of one engine. All texts are shell commands. */
export interface TlsEngine {
  /** For `InstallSite.open`. */
  readonly downloaded: readonly string[] | undefined;
  readonly serverPackage: string;
  readonly unit: string;
  readonly passwordFile: string;
  /** Before Quorate: admits the client, and stores `value` on the first host. */
  prepare(value: string): string;
  /** These verify the server at `host` with /root/ca.pem. */
  write(host: string, value: string): string;
  has(host: string, value: string): string;
  /** Completes the example of a client in the output of `ts setup` to a command that reads `value`. */
  example(output: string, value: string): string;
  /** Prints what identifies the master's process, and each of its connections to a replica. */
  readonly links: string;
  readonly reload: string;
  readonly kill: string;
  /** What the plan says about clients without TLS. */
  readonly warning: string;
  readonly afterFailover?: (old: DebianHost) => Promise<void>;
}

const GUIDE = 'docs/guides/tls.md';
const ISSUED = '/etc/quorate/issued-telemetry';
const VIRTUAL = '10.0.0.100';
const DAY_MS = 86_400_000;

/** Records every packet of eth0. 17 is AF_PACKET, and 3 is both SOCK_RAW and ETH_P_ALL. */
const CAPTURE = `cat > capture.pl <<'END'
socket(S, 17, 3, 0) && bind(S, pack('S n i x12', 17, 3, $ARGV[0])) && open(F, '>', '/root/packets') or die $!;
syswrite F, $packet while defined recv(S, $packet, 70000, 0);
END
systemd-run --unit capture perl /root/capture.pl $(ip -o link show eth0 | cut -d: -f1)`;

/** Defines the tests of `ts setup --tls`, which build on each other. */
export function testServerTls(engine: TlsEngine): void {
  let site: InstallSite;
  let first: DebianHost;
  const everywhere = (script: string) => Promise.all(site.hosts.map((host) => host.run(script)));

  async function replicate(value: string, through = VIRTUAL): Promise<void> {
    await first.until(engine.write(through, value));
    for (const { address } of site.hosts) await first.until(engine.has(address, value));
  }

  /** Each write has a new connection. No write may fail, and no server or replica may reconnect. */
  async function underWriter(change: () => Promise<unknown>): Promise<void> {
    const links = await first.run(engine.links);
    const write = `${engine.write(VIRTUAL, 'secret-value-$n')} > /dev/null 2>> failed && echo $n >> written || echo $n >> failed`;
    await first.run(`rm -f stop stopped written; : > failed
      (for ((n = 0; ; n++)); do [ -e stop ] && break; ${write}; sleep 0.1; done; touch stopped) > /dev/null 2>&1 &`);
    await first.until('test -s written');
    await change();
    await first.run('rm written');
    await first.until('test -s written && touch stop');
    await first.until('test -e stopped');
    expect([await first.run('cat failed'), await first.run(engine.links)]).to.deep.equal(['', links]);
    await site.settle();
  }

  async function agedCertificate(): Promise<string> {
    const [cert = '', key = '', own = ''] = await Promise.all(
      ['/etc/quorate/ca.pem', '/etc/quorate/ca.key', `${ISSUED}.key`].map((file) => first.run(`cat ${file}`)),
    );
    const subject = {
      host: first.address,
      aliases: [VIRTUAL, '10.0.0.101', 'localhost', '127.0.0.1', '::1'],
      key: own,
    };
    return issueCertificate({ cert, key }, subject, Date.now() - 300 * DAY_MS);
  }

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(engine.downloaded);
    first = site.host('10.0.0.5');
    await everywhere(`apt-get install -y ${engine.serverPackage}`);
    await site.installQuorate();
    await first.run(engine.prepare('secret-value-old'));
    await everywhere(CAPTURE);
  });
  after(() => site?.close());

  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    const journal =
      "ts status; journalctl -u 'quorate*' -o cat -n 25 | cut -c1-300; tail /var/log/{redis,postgresql}/*.log";
    for (const host of site.hosts) process.stderr.write((await host.attempt(`set +e; ${journal}`)).output);
  });

  it('become a cluster whose clients verify each server, at each of its addresses', async () => {
    const output = await site.follow(`${GUIDE}#Servers`);
    expect(output).to.include(engine.warning).and.include('with a copy of /etc/quorate/ca.pem');
    await everywhere('cp /etc/quorate/ca.pem .');
    await first.run(engine.example(output, 'secret-value-old'));
    await replicate('secret-value-first');
    for (const host of site.hosts)
      for (const name of ['localhost', '127.0.0.1']) await host.run(engine.has(name, 'secret-value-old'));
    expect(await everywhere(`stat -c %a ${ISSUED}.key`)).to.deep.equal(['600\n', '600\n', '600\n']);
  });

  it('change nothing in a second run', async () => {
    expect(await first.run('ts setup --tls --yes')).to.include('Nothing to change.');
    expect(await site.host('10.0.0.6').run('ts join 10.0.0.5 --yes')).to.include('Nothing to change.');
    expect(await first.run('ts rotate certificate')).to.match(/^Nothing to renew yet[^\n]*\n$/);
  });

  it('cover a virtual address that is added later', async () => {
    await first.run('ts add address 10.0.0.101 --force');
    await replicate('secret-value-later', '10.0.0.101');
    await replicate('secret-value-again');
  });

  it('report a renewal that fails, and renew a certificate that is due once the cause is gone', async () => {
    const aged = await agedCertificate();
    await underWriter(async () => {
      await first.run(`echo '${aged}' > ${ISSUED}.pem; ${engine.reload}; mv ${ISSUED}.key kept.key`);
      expect((await first.attempt('systemctl start quorate-certificate')).code).to.equal(1);
      // Otherwise the monitor looks only once a minute.
      await first.run('systemctl reload quorated');
      const warning = 'the certificate of telemetry has not been renewed';
      const status = await site.host('10.0.0.7').until(`ts status | tr -s ' \\n' ' ' | grep '${warning}'`);
      expect(await first.run(advised('journalctl quorate-certificate', status))).to.include(`${ISSUED}.key`);
      await first.run(`mv kept.key ${ISSUED}.key; systemctl start quorate-certificate`);
      await site.host('10.0.0.7').until(`ts status > status; ! grep certificate status`);
    });
  });

  it('renew a certificate that is overdue, as advised', async () => {
    await followAdvice(site, {
      arrange: `echo '${await agedCertificate()}' > ${ISSUED}.pem; ${engine.reload}; systemctl reload quorated`,
      ask: 'ts status',
      advice: 'rotate certificate --force',
      outcome: lacks('certificate'),
    });
  });

  it('renew all certificates and replace the authority, and then trust only the new one', async () => {
    const before = await everywhere(`cat ${ISSUED}.pem`);
    await underWriter(async () => {
      await site.follow(`${GUIDE}#Renewing certificates`);
      for (const host of site.hosts) await host.until('cmp /etc/quorate/ca.pem /etc/quorate/authorities.pem');
    });
    expect(await everywhere(`cat ${ISSUED}.pem`)).not.to.include.members(before);
    // As after eight months, when the former authority no longer vouches for the new one.
    await everywhere(`! cmp -s ca.pem /etc/quorate/ca.pem || exit 1; cp /etc/quorate/ca.pem .
      sed -i '/END CERTIFICATE/q' ${ISSUED}.pem /etc/quorate/monitor.pem; ts rotate certificate --force`);
    await replicate('secret-value-rotated');
  });

  it('fail over, and take the former master back', async () => {
    await first.run(`systemctl mask --runtime ${engine.unit}; ${engine.kill}`);
    await first.until("ts show server | grep -E '^10.0.0.[67] +master '");
    await first.run(`systemctl unmask --runtime ${engine.unit}; systemctl start ${engine.unit} || true`);
    await site.settle();
    await replicate('secret-value-failed-over');
    await engine.afterFailover?.(first);
  });

  it('have sent neither the password nor any data in clear', async () => {
    await first.run('for host in 6 7; do echo plain-control > /dev/udp/10.0.0.$host/9; done');
    for (const host of site.hosts) {
      await host.until('grep -qa plain-control packets');
      const { output } = await host.attempt(`grep -aoF -e secret-value -f /etc/quorate/${engine.passwordFile} packets`);
      expect(output).to.equal('');
    }
  });

  it('start and replicate after Quorate has been removed', async () => {
    const { address } = await site.shownMaster();
    await site.follow('docs/guides/uninstall.md', (script) => script.replace('ts release', '$& --force'));
    await everywhere(`systemctl restart ${engine.unit}`);
    await replicate('secret-value-released', address);
  });
}
