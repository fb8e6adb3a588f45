import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { stringify } from 'yaml';
import { readText } from '../../kit/source/source-tree.js';
import { waitFor } from '../../kit/wait-for.js';
import { dashboardQueries } from '../../unit/ports/metrics/dashboard-queries.js';
import { Site } from '../../kit/process/site.js';

const LISTEN = '127.0.5.9:9090';
/** Time between two points of a panel. */
const STEP = '500ms';

describe('Prometheus with the shipped alerts and dashboard', () => {
  let site: Site;

  before(async () => {
    site = new Site();
    await site.startServers();
    await site.startMonitors({ notifications: [{ name: 'hook', type: 'program', command: ['/bin/true'] }] });
    await site.settle();
    await startPrometheus();
    await waitFor('two scrapes of every monitor', async () => (await query(`up offset ${STEP} == 1`)).length === 3);
  });
  after(() => site.close());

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

  it('fires an alert when the master is killed', async () => {
    expect(await query('ALERTS{alertstate="firing"}')).to.deep.equal([]);
    await site.server(1).kill('SIGKILL');
    const alert = `ALERTS{alertname="QuorateServerDown", alertstate="firing", server="${site.address(1)}:6379"}`;
    await waitFor('the alert', async () => (await query(alert)).length === 1);
  });

  it('has data for every panel after a failover', async () => {
    await site.waitForSuccessor(1, [2]);
    const queries = dashboardQueries({ group: 'telemetry', range: '1m', step: STEP });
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
