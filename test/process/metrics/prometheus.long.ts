import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse, stringify } from 'yaml';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { readText } from '../../kit/source/source-tree.js';
import { waitFor } from '../../kit/wait-for.js';
import { dashboardQueries } from '../../unit/ports/metrics/dashboard-queries.js';
import { Site } from '../../kit/process/site.js';

const LISTEN = '127.0.5.9:9090';
/** Time between two points of a panel. */
const STEP = '500ms';
const WEB = { host: '127.0.5.9', port: 8443 };

describe('Prometheus with the shipped alerts and dashboard', () => {
  let site: Site;
  let certificates: Certificates;
  let web: Server;

  before(async () => {
    site = new Site();
    await site.startServers();
    certificates = await makeCertificates([WEB.host]);
    web = createServer({ cert: certificates.cert, key: certificates.key }, (_, response) => response.end()).listen(WEB);
    for (const n of [1, 2, 3]) await startMonitor(n);
    await site.settle();
    await startPrometheus();
    await waitFor('two scrapes of every monitor', async () => (await query(`up offset ${STEP} == 1`)).length === 3);
  });
  after(async () => {
    await Promise.all([site.close(), certificates.remove()]);
    web.close();
  });

  /** The address is held while the file `unplugged` does not exist. */
  async function startMonitor(n: number): Promise<void> {
    const isPlugged = ['/bin/sh', '-c', `test ! -e ${join(site.dir, 'unplugged')}`];
    const file = site.writeConfig(n, {
      notifications: [{ name: 'hook', type: 'program', command: ['/bin/true'] }],
      group: {
        backup: { interval: '1h' },
        virtual_addresses: [{ address: '10.0.0.100/32', interface: 'eth0' }],
        address_mode: 'hooks',
        address_hooks: { claim: isPlugged, release: ['/bin/true'], verify: isPlugged, assign: false },
      },
    });
    const config = parse(readFileSync(file, 'utf8'));
    const tls = { ca_file: certificates.files.ca };
    config.groups.push({ name: 'web', engine: 'http', servers: [`${WEB.host}:${WEB.port}`], tls });
    writeFileSync(file, stringify(config));
    await site.launch(n, 'quorated', ['--config', file]);
  }

  async function startPrometheus(): Promise<void> {
    const rules = readText('conf/prometheus/quorate.rules.yml').replaceAll(/\bfor: \w+/g, 'for: 1s');
    writeFileSync(join(site.dir, 'quorate.rules.yml'), rules);
    const targets = site.addresses.map((address) => `${address}:8379`);
    const config = {
      global: { scrape_interval: '500ms', scrape_timeout: '500ms', evaluation_interval: '500ms' },
      rule_files: ['quorate.rules.yml'],
      scrape_configs: [{ job_name: 'quorate', static_configs: [{ targets }] }],
    };
    const file = join(site.dir, 'prometheus.yml');
    writeFileSync(file, stringify(config));
    const data = join(site.dir, 'prometheus');
    const args = [`--config.file=${file}`, `--storage.tsdb.path=${data}`, `--web.listen-address=${LISTEN}`];
    await site.startProgram('prometheus', '/usr/bin/prometheus', args);
  }

  it('fires an alert for a certificate that expires tomorrow, and none for the healthy group', async () => {
    const expiring = 'ALERTS{alertname="QuorateCertificateExpiring", alertstate="firing", group="web"}';
    await waitFor('an alert for the server, and one for its CA', async () => (await query(expiring)).length === 2);
    await waitFor(
      'the first backup',
      async () => (await query('quorate_backup_timestamp_seconds > 0')).length > 0,
      90_000,
    );
    await waitFor(
      'no other alert',
      async () => (await query('ALERTS{alertname!="QuorateCertificateExpiring"}')).length === 0,
    );
  });

  it('fires an alert while the address is missing', async () => {
    const missing = 'ALERTS{alertname="QuorateAddressMissing", alertstate="firing"}';
    writeFileSync(join(site.dir, 'unplugged'), '');
    await waitFor('the alert', async () => (await query(missing)).length === 1, 30_000);
    rmSync(join(site.dir, 'unplugged'));
    await waitFor('its end', async () => (await query(missing)).length === 0);
  });

  it('fires an alert when the master is killed', async () => {
    expect(await query('ALERTS{alertstate="firing", group="telemetry"}')).to.deep.equal([]);
    await site.server(1).kill('SIGKILL');
    const alert = `ALERTS{alertname="QuorateServerDown", alertstate="firing", server="${site.address(1)}:6379"}`;
    await waitFor('the alert', async () => (await query(alert)).length === 1);
  });

  it('has data for every panel after a failover', async () => {
    await site.waitForSuccessor(1, [2]);
    const queries = dashboardQueries({ group: 'telemetry|web', range: '1m', step: STEP });
    for (const each of queries) await waitFor(each, async () => (await plot(each)).length > 0);
  });
});

/** @returns the series that answer the query now */
function query(text: string): Promise<readonly unknown[]> {
  return series('query', { query: text });
}

/** @returns the series of the last minute, as a panel asks for them */
function plot(text: string): Promise<readonly unknown[]> {
  const end = Date.now() / 1000;
  return series('query_range', { query: text, start: String(end - 60), end: String(end), step: STEP });
}

async function series(path: string, parameters: Record<string, string>): Promise<readonly unknown[]> {
  const url = `http://${LISTEN}/api/v1/${path}?${new URLSearchParams(parameters).toString()}`;
  const answer = await fetch(url, { signal: AbortSignal.timeout(2000) });
  if (!answer.ok) throw new Error(`Prometheus answers ${answer.status}: ${await answer.text()}`);
  const { data } = (await answer.json()) as { data: { result: readonly unknown[] } };
  return data.result;
}
