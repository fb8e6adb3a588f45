import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'chai';
import { countRedirects } from '../../../tools/local-hosts/writer/write-log.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { residentMb } from '../../../tools/bench/process-usage.js';
import { tryFuzz } from '../../../tools/fuzz/trial.js';
import { ROOT } from '../../../tools/root.js';
import { waitFor } from '../../kit/wait-for.js';
import { Bed } from '../../kit/process/bed.js';

describe('unauthenticated clients that flood every monitor', () => {
  let bed: Bed;
  let flooder: ChildProcess;
  beforeEach(async () => {
    bed = new Bed();
    await bed.start();
  });
  afterEach(async () => {
    flooder.kill('SIGKILL');
    await bed.close();
  });

  it('interrupt no writes, and do not prevent a failover', async () => {
    const writer = bed.writer();
    await waitFor('writes', () => writer.log.acknowledged.length > 100);
    const fromMs = timers.nowMs();
    const targets = bed.addresses.map((address) => `${address}:26379`);
    const script = join(ROOT, 'tools/bench/load/resp-flood.ts');
    flooder = spawn(process.execPath, ['--import', 'tsx', script, ...targets], { cwd: ROOT, stdio: 'inherit' });
    await pause(timers, 4000);
    expect(countRedirects(writer.log, { fromMs, toMs: timers.nowMs() })).to.deep.equal({});
    await bed.server(1).kill('SIGKILL');
    await waitFor('a write at the new master', () => /\.[23]:6379$/.test(writer.log.acknowledged.at(-1)?.server ?? ''));
    for (const n of [1, 2, 3]) expect(residentMb(bed.monitor(n).pid())).to.be.below(150);
  });
});

describe('a monitor under mutated bytes on both ports', () => {
  it('keeps running with little memory and fast responses, while the master accepts writes', async () => {
    const { faults, sent } = await tryFuzz({ seed: 20_260_301, inputs: 20_000, onProgress: () => undefined });
    expect(faults).to.deep.equal([]);
    expect(sent.HTTP).to.be.above(500);
  });
});
