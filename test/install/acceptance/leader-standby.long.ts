// A monitoring system whose roles each have a leader and a standby, from its first start to its load balancer.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { waitFor } from '../../kit/wait-for.js';
import type { DebianHost } from '../debian-host.js';
import { InstallSite } from '../site.js';

const SERVER = '/usr/lib/quorate/node /usr/local/lib/monitoring-server.mjs';
const SLOT_MS = 5000;
const WAIT_MS = 90_000;

const unit = (group: string, lines: string): string => `[Unit]
After=quorated.service
StartLimitIntervalSec=0
[Service]
User=nobody
SupplementaryGroups=quorate-app-${group}
Delegate=yes
Restart=always
RestartSec=3
${lines}
[Install]
WantedBy=multi-user.target`;

const SERVER_UNIT = unit(
  '%i',
  `EnvironmentFile=/etc/default/monitoring-%i
ExecStart=ts run --group %i --name $NAME --role $ROLE --url http://127.0.0.1:\${PORT}/role \\
  --health http://127.0.0.1:\${PORT}/ready --fingerprint /etc/monitoring/server.conf /etc/monitoring/rules.py -- ${SERVER}`,
);

const REPORTS_UNIT = unit(
  'reports',
  `StateDirectory=reports
ExecStart=ts run --group reports --cron '*/5 * * * * *' --time-zone Europe/Berlin -- sh -c 'printenv QUORATE_SLOT >> /var/lib/reports/slots'`,
);

const PREPARE = `for group in primary alerts reports; do groupadd --system quorate-app-$group; done
install -m 644 monitoring-server.mjs /usr/local/lib/
mkdir /etc/monitoring
echo 'region = world' > /etc/monitoring/server.conf
echo 'limit = 90' > /etc/monitoring/rules.py
cat > /etc/systemd/system/monitoring@.service <<'END'\n${SERVER_UNIT}\nEND
cat > /etc/systemd/system/reports.service <<'END'\n${REPORTS_UNIT}\nEND`;

const start = (host: DebianHost, group: 'primary' | 'alerts', n: number) =>
  host.run(`printf '%s\\n' NAME=${group}-${n} ROLE=${group} PORT=${group === 'primary' ? 9100 : 9200} > /etc/default/monitoring-${group}
    systemctl enable --now monitoring@${group}`);

/** Waits for this body and status. */
const serves = (host: DebianHost, url: string, expected: string) =>
  host.until(`got=$(curl -sm5 -w ' %{http_code}' ${url}); echo "$got"; [ "$got" = '${expected}' ]`);

const pings = (host: DebianHost, path: string, expected: string) =>
  serves(host, `http://${host.address}:8379/v2/ping/net/${path}`, expected);

const linesOf = (host: DebianHost, file: string) =>
  readFileSync(join(host.files(), file), 'utf8').split('\n').slice(0, -1);

const slotsOn = (host: DebianHost) => linesOf(host, 'var/lib/reports/slots').map((slot) => Date.parse(slot));

describe('the profile leader-standby on stock hosts', function () {
  this.timeout(900_000);
  this.bail(true);
  let site: InstallSite;
  let first: DebianHost;
  let second: DebianHost;
  let third: DebianHost;

  before(async () => {
    site = await InstallSite.open(['nftables'], { installed: ['curl', 'haproxy', 'nftables'] });
    [first, second, third] = [site.host('10.0.0.5'), site.host('10.0.0.6'), site.host('10.0.0.7')];
    await site.installQuorate();
    await site.deliver(join(import.meta.dirname, 'monitoring-server.mjs'));
    await Promise.all(site.hosts.map((host) => host.run(PREPARE)));
    await third.run(`systemd-run --unit store -E ROLE=store -E PORT=4242 ${SERVER}`);
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    const script = "journalctl -u 'monitoring@*' -u reports -u quorated -n 40 | cut -c1-300; ts show server";
    for (const host of site.hosts) process.stderr.write((await host.attempt(script)).output);
  });
  after(() => site?.close());

  const samples = () => linesOf(third, 'root/samples').map((line) => line.split(' '));
  const pushes = (name: string) => waitFor(`a sample of ${name}`, () => samples().at(-1)?.[0] === name, WAIT_MS);
  const settle = (group: string) => third.until(`ts show server --group ${group}`);
  const refusal = async (host: DebianHost, options: string) =>
    (await host.attempt(`timeout 60 ts run ${options} -- sleep 60`)).output;

  it('needs no coordination service but the monitors, and says ok nowhere before there is a leader', async () => {
    await site.applyProfile('leader-standby');
    for (const host of site.hosts) {
      await host.run('chmod o+r /etc/quorate/quorate.yaml');
      await pings(host, 'primary/', 'down 503');
    }
  });

  it('elects the first server of a group, which is ok only when it has completed its start', async () => {
    await first.run('touch /etc/monitoring/starting');
    await start(first, 'primary', 1);
    await first.until("ts show server --group primary | grep '^10.0.0.5 *leader .*not ready'");
    await pings(first, 'primary/', 'down 503');
    await first.run('rm /etc/monitoring/starting');
    await pings(first, 'primary/', 'ok 200');
  });

  it('keeps the second server as a standby, which serves pages while only the leader polls and pushes', async () => {
    await start(second, 'primary', 2);
    expect(await settle('primary')).to.match(/^10.0.0.6 +standby +10.0.0.5/m);
    await serves(third, 'http://10.0.0.6:9100/', 'primary-2 200');
    const before = samples().length;
    await waitFor('further polling cycles', () => samples().length > before + 5, WAIT_MS);
    expect([...new Set(samples().map(([name]) => name))]).to.deep.equal(['primary-1']);
  });

  it('makes scheduled reports on one host only', async () => {
    await first.run('systemctl enable --now reports');
    await first.until('test -s /var/lib/reports/slots');
    await second.run('systemctl enable --now reports');
    await settle('reports');
    const before = slotsOn(first).length;
    await waitFor('further reports', () => slotsOn(first).length > before + 1, WAIT_MS);
    await second.run('test ! -e /var/lib/reports/slots');
  });

  it('promotes the running standby when the leader is killed, and keeps it when the other returns', async () => {
    const processes = () =>
      second.run('systemctl show -p MainPID monitoring@primary; ss -Hltnp sport = 9100 | grep -o "pid=[0-9]*"');
    const before = await processes();
    await first.run('kill -9 $(ss -Hltnp sport = 9100 | grep -oP "pid=\\K[0-9]+")');
    await pushes('primary-2');
    await pings(first, 'primary/', 'standby 200');
    await pings(second, 'primary/', 'ok 200');
    expect(await processes()).to.equal(before);
  });

  it("makes each report once, also those that fall due while the leader's host is lost", async () => {
    // Between two runs: a run that is cut short is reported instead.
    const isBetween = () => Math.abs(Date.now() - Math.max(...slotsOn(first)) - SLOT_MS / 2) < 500;
    await waitFor('a pause between two reports', isBetween, WAIT_MS);
    await first.powerOff();
    await second.until('[ $(wc -l < /var/lib/reports/slots) -ge 3 ]');
    await first.powerOn();
    await settle('reports');
    const slots = [...slotsOn(first), ...slotsOn(second)].toSorted((a, b) => a - b);
    expect(slots).to.deep.equal(slots.map((_, index) => Math.min(...slots) + index * SLOT_MS));
  });

  it('refuses a name that is in use anywhere in the cluster', async () => {
    await settle('primary');
    expect(await refusal(third, '--group alerts --name primary-1')).to.include('both have the name primary-1');
  });

  it('names the file in which the servers of a group differ, until it is equal again', async () => {
    const deploy = (limit: number) =>
      first.run(`echo 'limit = ${limit}' > /etc/monitoring/rules.py; systemctl restart monitoring@primary`);
    await deploy(95);
    const note = await third.until("ts show server --group primary | grep -A2 'members differ'");
    const hash = (await first.run('sha256sum /etc/monitoring/rules.py')).slice(0, 12);
    expect(note).to.include('/etc/monitoring/rules.py').and.include(hash).and.not.include('server.conf');
    await deploy(90);
    await settle('primary');
  });

  it('gives each role a group of its own, which works with one server and refuses another role', async () => {
    await start(third, 'alerts', 1);
    await pings(third, 'alerts/', 'ok 200');
    await second.until("ts show server --group alerts | grep '^10.0.0.7 *leader .* ok'");
    expect(await refusal(second, '--group alerts --name compute-1 --role compute')).to.include(
      'alerts-1 has the role alerts, but compute-1 has the role compute',
    );
    await start(second, 'alerts', 2);
    await site.settle();
  });

  it('answers both ping calls with ok, standby or down, and 404 for an unknown group', async () => {
    for (const [host, plain, strict] of [
      [second, 'ok 200', 'ok 200'],
      [first, 'standby 200', 'standby 503'],
    ] as const) {
      await pings(host, 'primary/', plain);
      await pings(host, 'primary/se/', strict);
    }
    await first.run('systemctl stop monitoring@primary');
    for (const path of ['primary/', 'primary/se/']) await pings(first, path, 'down 503');
    await first.run('systemctl start monitoring@primary');
    await serves(third, '-o /dev/null http://10.0.0.6:8379/v2/ping/net/nothing/', ' 404');
    await settle('primary');
  });

  /** A listener that finds the leader by a ping call. */
  const byPing = (port: number, check: string): string => `listen ping-${port}
    bind :${port}
    option httpchk GET /v2/ping/net/primary/${check}
    default-server check port 8379 inter 500ms
    server one 10.0.0.5:9100
    server two 10.0.0.6:9100`;

  /** Several requests in a row, since round robin would reach the leader now and then. */
  async function expectRoutedTo(name: string): Promise<void> {
    for (const port of [9100, 8001, 8002])
      await third.until(`for each in 1 2 3 4; do [ "$(curl -sm5 http://10.0.0.7:${port}/)" = ${name} ]; done`);
  }

  it('lets HAProxy find the leader by either ping call, and spread readers over all servers', async () => {
    await third.run(`ts print haproxy --group primary --bind '*:9100' > /etc/haproxy/haproxy.cfg
      echo '${byPing(8001, '\n    http-check expect string ok')}\n${byPing(8002, 'se/')}' >> /etc/haproxy/haproxy.cfg
      systemctl restart haproxy`);
    await expectRoutedTo('primary-2');
    expect(await first.run('ts check access 10.0.0.7 --group primary')).to.include('like the leader 10.0.0.6:9100');
    const pages = await Promise.all([first, second].map((host) => host.run('curl -sm5 http://10.0.0.7:9101/')));
    expect(pages).to.have.members(['primary-1', 'primary-2']);
  });

  it('replaces a leader that is cut off, which stops saying ok, and never has two that push', async () => {
    site.partition([second], [first, third]);
    await pushes('primary-1');
    expect(await second.run('curl -sm5 http://10.0.0.6:8379/v2/ping/net/primary/')).to.be.oneOf(['standby', 'down']);
    await expectRoutedTo('primary-1');
    // Once the link is back, the kernel may deliver a request from before the cut. The token is there for those.
    const seen = samples();
    expect(seen.filter(([, , result]) => result !== 'stored')).to.deep.equal([]);
    expect(new Set(seen.map(String)).size).to.equal(new Set(seen.map(([, token]) => token)).size);
    site.heal();
    await site.settle();
  });
});
