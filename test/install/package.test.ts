import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runCommand } from '../kit/run-command.js';
import { freshHost } from '../kit/servers/loopback.js';
import { startRedis, stopAllRedis } from '../kit/servers/redis-server.js';
import { waitFor } from '../kit/wait-for.js';

const INSTALL_TIMEOUT_MS = 300_000;

describe('the archive of npm pack, installed by npm in an empty folder', function () {
  this.timeout(INSTALL_TIMEOUT_MS);
  let dir = '';
  let folder = '';
  const run = (program: string, ...args: string[]) => runCommand(join(folder, 'node_modules/.bin', program), args);

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'quorate package '));
    folder = join(dir, 'empty');
    mkdirSync(folder);
    const packed = await runCommand('npm', ['pack', '--json', '--pack-destination', dir], INSTALL_TIMEOUT_MS);
    const archive = join(dir, /"filename": "(.+)"/.exec(packed)?.[1] ?? '');
    // With an empty cache and no registry npm can use only what the archive bundles. That includes keepalived-conf, a name that
    // anybody could register.
    const alone = ['--offline', '--cache', join(dir, 'cache'), '--prefix', folder];
    await runCommand('npm', ['install', ...alone, archive], INSTALL_TIMEOUT_MS);
  });
  after(async () => {
    await stopAllRedis();
    rmSync(dir, { recursive: true, force: true });
  });

  it('needs no registry, and has the programs', async () => {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
    expect(await run('ts', '--version')).to.equal(`${version}\n`);
    expect(await run('quorated', '--version')).to.equal(`quorated ${version}\n`);
  });

  it('runs a monitor with its live page', async () => {
    const host = freshHost();
    await startRedis({ host, port: 6379 });
    const file = join(folder, 'quorate.yaml');
    const group = { name: 'telemetry', engine: 'redis', servers: [host] };
    writeFileSync(
      file,
      JSON.stringify({ monitor: { address: host, data_dir: join(folder, 'data') }, groups: [group] }),
    );
    const monitor = spawn(join(folder, 'node_modules/.bin/quorated'), ['--config', file], { stdio: 'ignore' });
    try {
      const table = () => run('ts', 'show', 'server', '--monitor', host);
      await waitFor('a master', async () => (await table()).includes(`${host}  master  ${host}`));
      const page = await (await fetch(`http://${host}:8379/`)).text();
      const [, script = ''] = /<script type="module" src="(.+?)">/.exec(page) ?? [];
      expect((await fetch(`http://${host}:8379${script}`)).headers.get('content-type')).to.match(/^text\/javascript/);
    } finally {
      monitor.kill();
      await once(monitor, 'exit');
    }
  });
});
