import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse, stringify } from 'yaml';
import { ROOT } from '../../../tools/root.js';
import { Fleet, explainFailures } from '../../kit/fleet/fleet.js';
import { waitFor } from '../../kit/wait-for.js';

/** Sends SIGHUP to its own process when that first opens the configuration file. */
const EARLY_SIGNAL = `const fs = require('node:fs'), { openSync } = fs;
let isSent = false;
fs.openSync = (file, ...rest) => {
  if (!isSent && String(file).endsWith('quorate.yaml')) isSent = process.kill(process.pid, 'SIGHUP');
  return openSync(file, ...rest);
};`;

describe('the arbiter of an application group', () => {
  let fleet: Fleet;
  before(async () => {
    fleet = new Fleet();
    await fleet.startMonitors([{ name: 'jobs', engine: 'app', servers: fleet.addresses.slice(0, 2) }]);
    for (const n of [1, 2]) await fleet.run(n, 'jobs', '--', 'sleep', '600');
    await fleet.settle('jobs');
  });
  explainFailures(() => fleet);
  after(() => fleet.close());

  const findings = async (): Promise<string> => await fleet.get(1, '/api/v1/status');

  it('asks for a restart when its file gives it a server', async () => {
    const file = parse(readFileSync(fleet.configFile(3), 'utf8'));
    file.groups[0].servers = fleet.addresses;
    writeFileSync(fleet.configFile(3), stringify(file));
    fleet.monitors.get(3)?.kill('SIGHUP');
    const isAsked = async () => (await findings()).includes('a change of groups.jobs.servers needs a restart');
    await waitFor('the finding', isAsked);
  });

  it('reloads its file if SIGHUP arrives while it starts', async () => {
    const preload = join(fleet.dir, 'early-signal.cjs');
    writeFileSync(preload, EARLY_SIGNAL);
    await fleet.monitors.get(3)?.stop(5000);
    const command = [join(ROOT, 'bin/quorated'), '--config', fleet.configFile(3)];
    fleet.monitors.set(3, await fleet.start(3, 'signalled', ['env', `NODE_OPTIONS=--require ${preload}`, ...command]));
    for (const text of ['configuration reloaded', 'started'])
      await waitFor(text, () => fleet.log(3, 'signalled').includes(`"msg":"${text}"`));
  });

  it('can then be added as a host', async () => {
    await fleet.run(3, 'jobs', '--', 'sleep', '600');
    await waitFor('the addition', async () => (await fleet.ts(1, 'add', 'host', fleet.address(3))).code === 0);
    await fleet.settle('jobs');
    expect((await fleet.group(1, 'jobs')).servers).to.have.length(3);
    expect(await findings()).not.to.include('needs a restart');
  });
});
