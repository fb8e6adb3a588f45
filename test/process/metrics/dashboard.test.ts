import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { stringify } from 'yaml';
import { runCommand } from '../../kit/run-command.js';
import { readText } from '../../kit/source/source-tree.js';
import { dashboardQueries } from '../../unit/ports/metrics/dashboard-queries.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

describe('the Grafana dashboard', () => {
  const at = useTempDirectory();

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
    const file = at('rules.yml');
    writeFileSync(file, stringify({ groups: [{ name: 'dashboard', rules }] }));
    await runCommand('promtool', ['check', 'rules', file]);
  });
});
