import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { startHttpBed } from '../../kit/monitor/http-bed.js';
import { waitFor } from '../../kit/wait-for.js';

const TS = join(import.meta.dirname, '../../../bin/ts');

describe('bin/ts', () => {
  let full = 0;
  before(() => {
    full = openSync('/dev/full', 'w');
  });
  after(() => closeSync(full));

  it('says in one line that it cannot write its answer, and exits with 3', () => {
    const { status, stderr } = spawnSync(process.execPath, [TS, '--help'], {
      stdio: ['ignore', full, 'pipe'],
      encoding: 'utf8',
    });
    expect([status, stderr]).to.deep.equal([
      3,
      'ts: cannot write to standard output: ENOSPC: no space left on device, write\n',
    ]);
  });

  it('keeps its exit code when it cannot write the error either', () => {
    const { status } = spawnSync(process.execPath, [TS, 'shwo'], { stdio: ['ignore', 'ignore', full] });
    expect(status).to.equal(64);
  });

  it('uses the name quorate when it is invoked by that name', () => {
    const quorate = (...words: string[]) => spawnSync(join(TS, '../quorate'), words, { encoding: 'utf8' }).stdout;
    expect(quorate('help', 'why')).to.match(/^Usage: quorate why [^]*Example:\n {2}quorate why/);
    expect(quorate('completion', 'bash'))
      .to.include('-F _quorate quorate')
      .and.not.match(/[_ ]ts\b/);
  });

  it('accepts a reader that closes the pipe early', () => {
    const command = `"${process.execPath}" "${TS}" --help | head -1; echo "\${PIPESTATUS[0]}"`;
    expect(spawnSync('bash', ['-c', command], { encoding: 'utf8' }).stdout).to.equal(
      'Usage: ts <command> [options]\n0\n',
    );
  });

  it('warns after an interrupt that the change may continue', async () => {
    const bed = await startHttpBed();
    bed.supervisor.answer = new Promise(() => undefined);
    const at = ['--monitor', `127.0.0.1:${bed.server.port}`];
    const child = spawn(process.execPath, [TS, 'failover', ...at], { stdio: ['ignore', 'ignore', 'pipe'] });
    let said = '';
    child.stderr.on('data', (chunk: Buffer) => (said += chunk.toString()));
    await waitFor('the request', () => bed.supervisor.requests.length > 0);
    child.kill('SIGINT');
    await once(child, 'close');
    await bed.server.close();
    expect(child.signalCode).to.equal('SIGINT');
    expect(said).to.equal('\nts: interrupted, but the monitors may still complete the change: see ts show server\n');
  });
});
