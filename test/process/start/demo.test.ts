import { expect } from 'chai';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';

const PROGRAM = ['--import', 'tsx', join(import.meta.dirname, '../../../tools/demo/main.ts')];
const HOSTS = ['--hosts', '127.0.45.5,127.0.45.6,127.0.45.7'];

describe('demo', () => {
  let parent = '';
  let dir = '';

  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), 'a demo '));
    dir = join(parent, 'run');
  });

  afterEach(() => rmSync(parent, { recursive: true, force: true }));

  const pidsOf = () => {
    const recorded = JSON.parse(readFileSync(join(dir, 'run.json'), 'utf8')) as { pid: number }[];
    return recorded.map(({ pid }) => pid);
  };

  it('runs the tour and prints the measured times', () => {
    const args = [...PROGRAM, '--tour', '--json', '--dir', dir, ...HOSTS];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 120_000 });
    expect(status, stderr).to.equal(0);
    const output = JSON.parse(stdout) as { ok: boolean; steps: { name: string; figures: Record<string, number> }[] };
    expect(output.ok).to.equal(true);
    expect(output.steps.map(({ name }) => name)).to.deep.equal(['start', 'kill', 'rejoin', 'switchover', 'end']);
    expect(output.steps[1]?.figures['withoutMasterMs']).to.be.above(0);
    expect(output.steps[3]?.figures['lostWrites']).to.equal(0);
    expect(existsSync(dir)).to.equal(false);
  });

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`leaves nothing behind after ${signal} @long`, async () => {
      const demo = spawn(process.execPath, [...PROGRAM, '--dir', dir, ...HOSTS], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      let output = '';
      demo.stdout.on('data', (chunk: Buffer) => {
        output += chunk.toString();
      });
      const missing = () => (output.includes('Press Ctrl-C to stop.') ? null : output);
      await waitUntil({ what: 'the demo to run', timeoutMs: 40_000, timers, missing });
      const pids = pidsOf();
      expect(pids).to.have.length(7);
      demo.kill(signal);
      expect(await once(demo, 'exit')).to.deep.equal([0, null]);
      expect(pids.filter((pid) => existsSync(`/proc/${pid}`))).to.deep.equal([]);
      expect(existsSync(dir)).to.equal(false);
    });
  }
});
