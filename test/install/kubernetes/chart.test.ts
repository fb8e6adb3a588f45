import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { valueAt } from '../../../src/config/file/path.js';
import { loadHostFile } from '../../../src/config/load.js';
import { readVersion } from '../../../src/platform/files/package-file.js';
import { CHART } from '../../kit/kubernetes/release.js';
import { runCommand } from '../../kit/run-command.js';
import { requireHelm } from '../../kit/servers/conda-forge.js';
import { readText } from '../../kit/source/source-tree.js';

const OPTIONS = ['tls', 'networkPolicy', 'serviceMonitor', 'prometheusRule'].map((key) => `${key}.enabled=true`);

describe('the Helm chart', () => {
  let helm: string;
  before(async function () {
    helm = await requireHelm(this);
  });

  const run = (words: readonly string[], values: readonly string[]) =>
    runCommand(
      helm,
      [...words, CHART, ...['monitor.image=quorate', ...values].flatMap((each) => ['--set', each])],
      50_000,
    );

  /** A value of the first object of this kind. */
  async function render(kind: string, path: readonly string[], ...values: readonly string[]): Promise<unknown> {
    const documents = parseAllDocuments(await run(['template', 'cache', '--namespace', 'shop'], values));
    expect(documents.flatMap(({ errors }) => errors)).to.deep.equal([]);
    return valueAt(documents.find((each) => each.get('kind') === kind)?.toJS(), path);
  }
  const fileOf = async (name: string, ...values: readonly string[]) =>
    String(await render('StatefulSet', ['spec', 'template', 'metadata', 'annotations', `quorate/${name}`], ...values));

  it('passes helm lint, with and without its options', async () => {
    for (const values of [[], [...OPTIONS, 'monitor.watchdog=true', 'auth.enabled=false', 'flavor=valkey']])
      expect(await run(['lint', '--strict'], values)).to.include('0 chart(s) failed');
  });

  it('has the version of the program', async () => {
    const version = await readVersion();
    expect(parse(readText('deploy/quorate/Chart.yaml'))).to.include({ version, appVersion: version });
  });

  it('writes a valid quorate.yaml, also for a pod that is not a founder', async () => {
    const text = (await fileOf('quorate.yaml', 'monitor.settings.down_after=3s', 'monitor.settings.backup.keep=3'))
      .replace('@POD_NAME@', 'cache-4')
      .replace('@POD_IP@', 'fd00::4')
      .replace('@API_SERVER@', '[fd01::1]:443');
    const readReferencedFile = () => ({ text: 'a'.repeat(64), isWorldAccessible: false });
    const { config } = loadHostFile(text, 'quorate.yaml', {
      hostName: 'cache-4',
      isOwnAddress: () => false,
      readReferencedFile,
    });
    expect(config.peers).to.deep.equal(['cache-0:26379', 'cache-1:26379', 'cache-2:26379']);
    expect(config.groups[0]).to.include({ name: 'mymaster', downAfterMs: 3000, hasWatchdog: true });
    expect(config.kubernetes).to.include({ domain: 'cache-headless.shop.svc.cluster.local', announce: 'addresses' });
  });

  it('starts the server fenced, with each kind of value in the syntax of redis.conf', async () => {
    const values = ['maxmemory=4000000000', 'appendonly=false', 'save=', 'user={a on,b off}'];
    const lines = (await fileOf('server.conf', ...values.map((each) => `server.config.${each}`))).split('\n');
    expect(lines).to.include.members(['maxmemory 4000000000', 'appendonly no', 'save ""', 'user a on', 'user b off']);
    expect(lines).to.include.members(readText('conf/redis-managed.conf').match(/^\w.*/gm) ?? expect.fail());
  });

  it('starts the server fenced and withholding full syncs, whatever its file says', async () => {
    const line = await render('StatefulSet', ['spec', 'template', 'spec', 'containers', '0', 'args', '0']);
    expect(line).to.match(/^[^\n]*server\.conf --min-replicas-to-write 1000000 --min-replicas-max-lag 10 /);
    expect(line).to.match(/ --repl-diskless-sync yes --repl-diskless-sync-delay 2147483647$/);
  });

  it('replaces the pods for a new setting or password, but not for a new size', async () => {
    const podOf = (...values: string[]) => render('StatefulSet', ['spec', 'template'], ...values);
    const stock = await podOf();
    expect(await podOf('replicas=5')).to.deep.equal(stock);
    for (const value of ['monitor.settings.max_lag=2MB', 'server.config.timeout=9', 'auth.password=new'])
      expect(await podOf(value), value).not.to.deep.equal(stock);
  });

  it('selects its pods by its own name, since the subcharts of one release share the name of that', async () => {
    expect(await render('Service', ['spec', 'selector'], 'fullnameOverride=second')).to.include({
      'app.kubernetes.io/instance': 'second',
    });
  });

  it('grants rights only to named objects, and changes only the EndpointSlice', async () => {
    const rules = (await render('Role', ['rules'])) as Record<'resources' | 'resourceNames' | 'verbs', string[]>[];
    for (const { resourceNames } of rules) expect(resourceNames).not.to.be.empty;
    expect(rules.flatMap(({ verbs, resources }) => (verbs.join() === 'get' ? [] : resources))).to.deep.equal([
      'endpointslices',
    ]);
  });

  it('limits each alert rule to the series of its release', async () => {
    const spec = await render('PrometheusRule', ['spec'], ...OPTIONS);
    const check = 'file=$(mktemp) && cat > $file && promtool check rules $file; code=$?; rm $file; exit $code';
    expect(String(execFileSync('sh', ['-c', check], { input: stringify(spec) }))).to.include('SUCCESS');
    const rules = valueAt(spec, ['groups', 0, 'rules']) as { expr: string }[];
    const series = rules.flatMap(({ expr }) => expr.match(/\b(?:quorate_\w+|up)\b\S*/g) ?? expect.fail(expr));
    for (const each of series) expect(each).to.include('{namespace="shop",job="cache-headless"');
  });

  const INVALID: Readonly<Record<string, RegExp>> = {
    'monitor.image=': /monitor.image: is required; build/,
    'replicas=2': /replicas.*3/,
    'replica=5': /replica\b.*not allowed/,
    'flavor=keydb': /flavor.*valkey/,
    'fullnameOverride=1st': /fullnameOverride: .*beginning with a letter/,
    'auth.password=a,auth.existingSecret=b': /auth.password: .*remove one/,
    'monitor.settings.down_after=5000': /down_after: .*with a unit/,
    'monitor.settings.down_after=10ms': /down_after: .*100ms to 10m/,
    'monitor.settings.reboot_after=2s': /reboot_after: .*5s to 24h/,
    'monitor.settings.backup.interval=1m': /backup.interval: .*5m to 365d/,
    'monitor.settings.min_healthy_replicas=2': /min_healthy_replicas: .*at most/,
    'monitor.notifications[0].name=a,monitor.notifications[0].type=webhook': /notifications\[0].url: is required/,
    'tls.enabled=true,monitor.announce=addresses': /monitor.announce: .*use names/,
    'server.config.maxmemory=1Gi': /server.config.maxmemory: .*kb, mb or gb/,
    'server.config.user={default off}': /server.config.user: .*another name/,
    'server.config.requirepass=a': /server.config.requirepass: .*use auth.password/,
    'server.config.replicaof=a 1': /server.config.replicaof: is managed/,
  };
  for (const [value, message] of Object.entries(INVALID)) {
    it(`refuses ${value}`, async () => {
      const failure = await run(['template', 'cache'], [value]).then(() => 'accepted', String);
      expect(failure.slice(failure.lastIndexOf('Error:'))).to.match(message);
    });
  }
});
