import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import { COMMANDS } from '../../src/cli/sections.js';
import { readManifest } from '../../tools/package/checkout.js';
import { readOptions } from '../../tools/package/options.js';
import { runCommand } from '../kit/run-command.js';
import { freshHost } from '../kit/servers/loopback.js';
import { startRedis, stopAllRedis } from '../kit/servers/redis-server.js';
import { waitFor } from '../kit/wait-for.js';
import { builtPackage } from './built-package.js';

const TIMEOUT_MS = 300_000;

describe('the Debian package, unpacked outside the checkout', function () {
  this.timeout(TIMEOUT_MS);
  let dir = '';
  const home = (path: string): string => join(dir, 'usr/lib/quorate', path);
  const run = (program: string, ...args: string[]) =>
    runCommand(home('node'), [join(dir, 'usr/bin', program), ...args], TIMEOUT_MS);

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'quorate package '));
    await runCommand('dpkg-deb', ['--extract', await builtPackage(), dir], TIMEOUT_MS);
  });
  after(async () => {
    await stopAllRedis();
    rmSync(dir, { recursive: true, force: true });
  });

  it('has the programs', async () => {
    const { version } = readManifest();
    expect(await run('quorate', '--version')).to.equal(`${version}\n`);
    expect(await run('quorated', '--version')).to.equal(`quorated ${version}\n`);
  });

  it('imports nothing but its own files and Node', () => {
    const files = readdirSync(home('dist'), { recursive: true, encoding: 'utf8' }).map((path) => join('dist', path));
    const imports = files
      .filter((path) => path.endsWith('.js'))
      .flatMap((path) => {
        const text = readFileSync(home(path), 'utf8');
        const found = [...text.matchAll(/(?:\bimport\(|^import |(?:^import [\w{*].*|\}) ?from ?)"([\w@./:-]+)"/gm)];
        return found.map(([, name = '']) => (name.startsWith('.') ? join(path, '..', name) : name));
      });
    expect(imports).to.have.length.above(100);
    expect(imports.filter((name) => !isBuiltin(name) && !files.includes(name))).to.deep.equal([]);
  });

  it('has every command in its manual page, and the licenses of Node and the libraries', () => {
    const manual = String(gunzipSync(readFileSync(join(dir, 'usr/share/man/man1/quorate.1.gz')))).replaceAll(
      '\\-',
      '-',
    );
    expect(COMMANDS.filter(({ name }) => !manual.includes(`.SS quorate ${name} `))).to.deep.equal([]);
    expect(readFileSync(home('licenses/node.txt'), 'utf8')).to.include('Copyright Node.js contributors');
    expect(readFileSync(home('licenses/libraries.txt'), 'utf8')).to.match(/^express \S+ \(MIT\)\n\n.*MIT/m);
  });

  it('runs a monitor with its live page', async () => {
    const host = freshHost();
    await startRedis({ host, port: 6379 });
    const file = join(dir, 'quorate.yaml');
    const group = { name: 'telemetry', engine: 'redis', servers: [host] };
    writeFileSync(file, JSON.stringify({ monitor: { address: host, data_dir: join(dir, 'data') }, groups: [group] }));
    const monitor = spawn(home('node'), [home('bin/quorated'), '--config', file], { stdio: 'ignore' });
    try {
      const table = () => run('quorate', 'show', 'server', '--monitor', host);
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

describe('npm run package', () => {
  const [own, other] = process.arch === 'x64' ? ['amd64', 'arm64'] : ['arm64', 'amd64'];

  it('takes the Node that runs it', () => {
    expect(readOptions([], '.')?.nodes[0]).to.include({ arch: own, version: process.versions.node });
  });

  for (const [args, message] of [
    [`--arch ${other}`, `is for ${own}.\nDownload node-v${process.versions.node}-linux-`],
    ['--node package.json', 'is not a Linux program for amd64 or arm64'],
    ['--node /bin/bash', 'needs libtinfo.so.6, which a host may not have'],
    ['--node /bin/true', 'is not Node 20.19 or later'],
    ['--format zip', '--format must be one of deb, rpm, image, tree'],
  ] as const) {
    it(`refuses ${args}`, () => {
      expect(() => readOptions(args.split(' '), '.')).to.throw(message);
    });
  }
});
