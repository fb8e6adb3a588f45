import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import type { JobResult } from '../../../src/engines/contract/jobs.js';
import { runInWorker, type WorkerRequest } from '../../../src/host/backups/worker-link.js';
import { runCommand } from '../../kit/run-command.js';

describe('a backup by a command of the operator', () => {
  let directory = '';
  beforeEach(async function () {
    directory = mkdtempSync(join(tmpdir(), 'quorate-backups-'));
    await runCommand('mount', ['-t', 'tmpfs', '-o', 'size=300m', 'none', directory]);
  });
  afterEach(async () => {
    if (directory === '') return;
    await runCommand('umount', ['--lazy', directory]);
    rmSync(directory, { recursive: true });
  });

  function run(job: WorkerRequest['job'], script = '', runId = 'a'): Promise<JobResult> {
    const command = ['sh', '-c', `cd {directory} && ${script}`];
    const settings = { command, verify_command: command, upload_command: [], timeout: 30_000 };
    const group = { group: 'shop', engine: 'mongodb', engineKeys: {}, auth: null, tls: null };
    const host = { local: null, self: { address: '10.0.0.5', listen: null }, localAddress: null, address: null };
    const control = { signal: new AbortController().signal, onPercent: () => undefined };
    return runInWorker({ job, directory, settings, runId, ...group, ...host }, control);
  }
  const backUp = (script: string) =>
    run({ kind: 'backup', source: serverId('10.0.0.6:27017'), configuration: '{}', expires: true }, script);

  it('is verified by another, and removed only by the monitor that took it', async () => {
    await backUp('mkdir db && echo {host} {port} > db/dump');
    const [backup = ''] = readdirSync(directory);
    expect((await run({ kind: 'verify', backup }, 'grep "10.0.0.6 27017" db/dump')).text).to.contain('can be restored');
    expect(await run({ kind: 'verify', backup }, 'false').catch(String)).to.contain('exited with 1');
    await run({ kind: 'expire', backups: [backup] }, '', 'another');
    expect(readdirSync(directory)).to.deep.equal([backup]);
    await run({ kind: 'expire', backups: [backup] });
    expect(readdirSync(directory)).to.deep.equal([]);
  });

  for (const [what, script, reason] of [
    ['fails', 'echo half > dump && echo no login >&2 && false', 'no login'],
    ['writes nothing', 'touch dump', 'the backup is empty'],
    ['is about to fill the disk', 'head -c 90M /dev/zero > dump && sleep 20', 'too little disk space'],
  ] as const)
    it(`leaves only the older backups if it ${what}`, async () => {
      await backUp('echo data > dump');
      const before = readdirSync(directory);
      expect(await backUp(script).catch(String)).to.contain(reason);
      expect(readdirSync(directory)).to.deep.equal(before);
    });
});
