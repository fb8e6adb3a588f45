import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { stringify } from 'yaml';
import { runCommand } from '../../kit/run-command.js';
import { readText } from '../../kit/source/source-tree.js';
import { dashboardQueries } from '../../unit/ports/metrics/dashboard-queries.js';

describe('the Grafana dashboard', () => {
  it('uses only metrics that are listed in docs/reference/metrics.md', () => {
    const documented = [...readText('docs/reference/metrics.md').matchAll(/^\| `(\w+)` \| (\w+) \|/gm)].flatMap(
      ([, name = '', kind]) => (kind === 'histogram' ? ['_bucket', '_sum', '_count'].map((end) => name + end) : [name]),
    );
    const used = readText('conf/prometheus/grafana-dashboard.json').match(/\b(?:quorate|process)_\w+/g);
    expect(used).to.have.length.above(10);
    expect(documented).to.include.members(used ?? []);
  });

  it('has valid PromQL queries', async () => {
    const rules = dashboardQueries({ group: 'telemetry', range: '1h' }).map((expr) => ({ record: 'panel', expr }));
    expect(rules).to.have.length.above(10);
    const directory = mkdtempSync(join(tmpdir(), 'quorate-dashboard-'));
    const file = join(directory, 'rules.yml');
    writeFileSync(file, stringify({ groups: [{ name: 'dashboard', rules }] }));
    try {
      await runCommand('promtool', ['check', 'rules', file]);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
