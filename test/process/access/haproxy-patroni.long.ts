import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { explainFailures, Fleet } from '../../kit/fleet/fleet.js';
import { PostgresPair } from '../../kit/fleet/postgres-pair.js';
import { waitFor } from '../../kit/wait-for.js';

const STATS = '127.0.5.9:7000';
const OPTIONS = 'option httpchk\n  http-check send meth OPTIONS uri';

/** The forms of a check that are common in configurations for Patroni, and the role that each must find. */
const BACKENDS = {
  bare: ['master', 'option httpchk'],
  root: ['master', 'option httpchk GET /'],
  master: ['master', 'option httpchk OPTIONS /master'],
  leader: ['master', 'option httpchk HEAD /leader'],
  primary: ['master', `${OPTIONS} /primary`],
  nohost: ['master', 'option httpchk\n  http-check send meth GET uri /read-write ver HTTP/1.1'],
  secure: ['master', 'option httpchk GET /primary\n  default-server check-ssl verify required ca-file CA'],
  replica: ['standby', 'option httpchk /replica?lag=100MB'],
  tagged: ['standby', `${OPTIONS} /replica?tag_site=east`],
  sync: ['synchronous', `${OPTIONS} /sync`],
  quorum: ['synchronous', 'option httpchk GET /quorum'],
  async: ['asynchronous', `${OPTIONS} /async?lag=1GB`],
  readsync: ['master synchronous', 'option httpchk GET /read-only-sync'],
  read: ['master standby', 'option httpchk GET /read-only'],
  health: ['master standby', 'option httpchk GET /health'],
  remote: ['', 'option httpchk GET /standby-leader'],
} as const;

describe('HAProxy with a configuration for Patroni', () => {
  let fleet: Fleet;
  let pair: PostgresPair;
  let certificates: Certificates;

  before(async () => {
    pair = new PostgresPair((fleet = new Fleet()));
    certificates = await makeCertificates(fleet.addresses);
    const { ca, cert, key } = certificates.files;
    fleet.monitorKeys = {
      patroni_ports: [{ group: 'orders', tags: ['site=east'] }],
      tls: { ca_file: ca, cert_file: cert, key_file: key, plaintext: 'accept' },
    };
    await pair.hosts[0].create([]);
    await pair.supervise((host) => host.groupKeys());
    const servers = [1, 2].map((n) => `  server ${n} ${fleet.address(n)}:5432 maxconn 100 check port 8008`);
    const sections = Object.entries(BACKENDS).map(([name, [, check]]) =>
      [`backend ${name}`, `  ${check.replace('CA', ca)}`, '  http-check expect status 200', ...servers].join('\n'),
    );
    const timeouts = ['connect', 'client', 'server', 'check'].map((name) => `  timeout ${name} 5s`);
    const head = ['global', '  maxconn 100', 'defaults', '  mode tcp', '  default-server inter 500ms fall 1 rise 1'];
    const stats = ['listen stats', '  mode http', `  bind ${STATS}`, '  stats uri /'];
    writeFileSync(join(fleet.home(4), 'haproxy.cfg'), [...head, ...timeouts, ...stats, ...sections, ''].join('\n'));
    await fleet.start(4, 'haproxy', ['haproxy', '-db', '-f', 'haproxy.cfg']);
  });
  explainFailures(() => fleet);
  after(() => Promise.all([pair.close(), certificates.remove()]));

  /** `hostOf` gives the host that has each role. */
  function waitForBackends(hostOf: Readonly<Record<string, number>>): Promise<void> {
    const wanted = Object.entries(BACKENDS).flatMap(([name, [roles]]) =>
      roles.split(' ').flatMap((role) => (role in hostOf ? `${name},${hostOf[role]}` : [])),
    );
    const missing = async (): Promise<string | null> => {
      const lines = (await fleet.curl(4, `http://${STATS}/;csv`)).split('\n');
      const passed = lines.filter((line) => line.includes('L7OK,')).map((line) => line.split(',', 2).join());
      return passed.toSorted().join(' ') === wanted.toSorted().join(' ') ? null : passed.join(' ');
    };
    return waitUntil({ what: wanted.join(' '), timeoutMs: 60_000, timers, missing, everyMs: 250 });
  }

  it('finds the master and the standby, while the live page stays on its own port', async () => {
    await waitForBackends({ master: 1, standby: 2, asynchronous: 2 });
    expect(await fleet.get(2, '/')).to.match(/<html[^]* 200$/);
  });

  it('follows a change to synchronous replication, and a switchover', async () => {
    await fleet.order(1, 'config', 'set', 'postgres.acknowledgements', '1', '--force');
    await waitForBackends({ master: 1, standby: 2, synchronous: 2 });
    await fleet.settle('orders');
    await fleet.order(1, 'switchover');
    await waitForBackends({ master: 2, standby: 1, synchronous: 1 });
  });

  it('finds the standby again once another program has given up its port, which the status names meanwhile', async () => {
    const isNamed = async () => (await fleet.ts(2, 'status')).said.includes('another program has port 8008');
    await fleet.monitors.get(1)?.stop(3000);
    const other = createServer((socket) => socket.destroy()).listen(8008, fleet.address(1));
    await fleet.monitors.get(1)?.restart();
    await waitFor('the warning', isNamed, 30_000).finally(() => void other.close());
    await waitFor('its end', async () => !(await isNamed()), 30_000);
    await waitForBackends({ master: 2, standby: 1, synchronous: 1 });
  });
});
