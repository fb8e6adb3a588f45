import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import { monitorId } from '../../../sentinel/index.js';
import { readHostFile } from '../../../src/config/read.js';
import { TrackedFile } from '../../../src/monitor/cluster/host-file.js';
import { openMonitor } from '../../../src/monitor/monitor.js';
import { systemEnvironment } from '../../../src/monitor/system-environment.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { listLog } from '../../kit/list-log.js';
import { waitFor } from '../../kit/wait-for.js';
import { ts } from '../cli/ts-bed.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const HOSTS = ['127.0.83.1', '127.0.83.2', '127.0.83.3'] as const;
const CLUSTER_SECRET = 'watchword, at least sixteen characters';

/** An in-process monitor with real ports and links. Its server is not running. */
async function startMonitor(directory: string, address: string) {
  const dir = join(directory, address);
  const file = `${dir}.yaml`;
  writeFileSync(
    file,
    `monitor: { address: ${address}, peers: [${HOSTS.join(', ')}], data_dir: "${dir}", secret_file: secret }
groups: [{ name: telemetry, servers: [${HOSTS[0]}], auth: { password: ${CLUSTER_SECRET.slice(0, 9)} } }]
`,
  );
  const read = () => readHostFile(file, { hostName: 'ts01' });
  const monitor = await openMonitor({
    ...systemEnvironment({ log: listLog([]), lastLines: () => ['{"msg":"started"}'], crash: () => undefined }),
    file: new TrackedFile({ initial: read(), read, timers }),
    allowsSimulatedFailures: false,
  });
  await monitor.start();
  return { ...monitor, file };
}

describe('the ports of a monitor', () => {
  const before = process.cwd();
  const at = useTempDirectory();
  beforeEach(() => {
    writeFileSync(at('secret'), CLUSTER_SECRET, { mode: 0o600 });
    process.chdir(at());
  });
  afterEach(() => process.chdir(before));

  it('let ts check the cluster, and create a support bundle without secrets', async () => {
    const monitors = await Promise.all([startMonitor(at(), HOSTS[0]), startMonitor(at(), HOSTS[1])]);
    const [{ daemon, file }] = monitors;
    try {
      await waitFor('the link', () => daemon.links.isLinked(monitorId(`${HOSTS[1]}:26379`)));
      const check = await ts(['check', 'cluster', '--config', file]);
      expect(check.exitCode).to.equal(2);
      expect(check.stdout.split('\n').slice(2, 5)).to.deep.equal([
        '127.0.83.1   not 6379      ok            not 26379',
        '127.0.83.2   not 6379      -             not 26379',
        '127.0.83.3   ?             ?             ?',
      ]);
      expect(check.stdout)
        .to.match(/^COULD NOT VERIFY  127\.0\.83\.3 +not checked: connection refused/m)
        .and.to.match(/^PASS              127\.0\.83\.1, 127\.0\.83\.2  secrets match$/m);

      const report = await ts(['report', '--config', file]);
      expect(report.exitCode).to.equal(1);
      const [archive = ''] = /quorate-report-\S+$/m.exec(report.stdout) ?? [];
      const packed = gunzipSync(readFileSync(archive)).toString();
      expect(packed).to.include('"down_after": 5').and.to.include('{"msg":"started"}');
      expect(packed).to.not.include(CLUSTER_SECRET.slice(0, 9));
      expect(report.stdout).to.match(/^127\.0\.83\.1  tables\.txt, .*, log\.jsonl +-$/m);
    } finally {
      await Promise.all(monitors.map((monitor) => monitor.stop()));
    }
  });
});
