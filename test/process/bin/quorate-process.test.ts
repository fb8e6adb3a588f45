import { spawn, type ChildProcess } from 'node:child_process';
import { chmodSync, copyFileSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { copyAppendOnlyFile } from '../../../src/engines/redis/copy/append-only.js';
import { openLineCoprocess } from '../../../src/platform/processes/coprocess.js';
import { launcherFor } from '../../../src/platform/processes/launcher.js';
import { uptimeAfter } from '../../../src/platform/processes/uptime.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

/** Listens at the address in its arguments, prints the port, and opens the given file for writing (w) or reading (r). */
const SERVER = `
const [host, flags, file] = process.argv.slice(1);
if (file) require('node:fs').openSync(file, flags);
const server = require('node:net').createServer().listen(0, host, () => console.log(server.address().port));
`;
const TIMEOUT_MS = 5000;

describe('quorate-process', () => {
  const at = useTempDirectory();
  let children: ChildProcess[];
  let port: number;

  beforeEach(() => {
    children = [];
  });
  afterEach(() => {
    for (const child of children) child.kill('SIGKILL');
  });

  /** False if this system does not have the address. */
  async function listen(host: string, ...file: string[]): Promise<boolean> {
    const child = spawn(process.execPath, ['-e', SERVER, host, ...file], {
      stdio: ['ignore', 'pipe', 'ignore'],
      cwd: at(),
    });
    children.push(child);
    return new Promise((resolve) => {
      child.stdout.once('data', (said: Buffer) => {
        port = Number(said);
        resolve(true);
      });
      child.once('exit', () => resolve(false));
    });
  }

  async function ask(line: string, ...words: string[]): Promise<string> {
    const launcher = launcherFor('quorate-process');
    const program = openLineCoprocess({ launcher: { ...launcher, command: [...launcher.command, ...words] }, timers });
    const answer = await program.ask(line, TIMEOUT_MS);
    await program.close();
    return answer.isAnswered ? answer.line : `! ${answer.reason}`;
  }

  async function copy(host: string): Promise<{ readonly problem: string | null; readonly text: string }> {
    let text = '';
    const sink = { write: async (bytes: Buffer) => void (text += String(bytes)), close: async () => undefined };
    const order = { launcher: launcherFor('quorate-process'), server: serverId(`${host}:${port}`), timers };
    return { problem: await copyAppendOnlyFile(order, async () => sink), text };
  }

  it('dates a snapshot from the end of its save, unless the file was created at another time', async () => {
    await listen('127.0.0.1');
    const file = at('dump.rdb');
    writeFileSync(file, '');
    const createdSeconds = Math.floor(statSync(file).birthtimeMs / 1000);
    const nowSeconds = Math.floor(Date.now() / 1000);
    const ageAfterSave = async (beganSeconds: number): Promise<number> => {
      const header = Buffer.from('REDIS0010\xfa\x05ctime\xc2....', 'latin1');
      header.writeInt32LE(beganSeconds, header.length - 4);
      writeFileSync(file, header);
      utimesSync(file, nowSeconds + 600, nowSeconds + 600);
      const answer = await ask(`snapshot 127.0.0.1:${port} ${Buffer.from('/dump.rdb').toString('hex')}`);
      return Number(/^done (\S+)/.exec(answer)?.[1]);
    };
    expect(await ageAfterSave(createdSeconds)).to.be.closeTo(-600, 60);
    expect(await ageAfterSave(nowSeconds - 3600)).to.be.closeTo(3600, 60);
  });

  describe('with a configuration file', () => {
    const hex = (text: string): string => Buffer.from(text).toString('hex');
    let file: string;
    const askAbout = (verb: string, ...words: string[]) =>
      ask([verb, `127.0.0.1:${port}`, hex(file), ...words].join(' '));
    const versionNow = async () => /version=(\S+)/.exec(await askAbout('startup'))?.[1] ?? '';

    beforeEach(async () => {
      file = at('redis.conf');
      await listen('127.0.0.1');
    });

    it('reveals the last value of each replication setting, through includes, and nothing else', async () => {
      writeFileSync(at('a.inc'), 'MIN-SLAVES-TO-WRITE 2\nrepl-diskless-sync-delay 1\nrequirepass secret\n');
      const lines = [
        'min-replicas-to-write 1',
        `include "${at()}/*.inc"`,
        'repl-diskless-sync-delay "3"\r',
        '# repl-diskless-sync no',
        'slaveof Db5 6379',
        'min-replicas-max-lag secret',
        `include ${at()}/secret.conf`,
      ];
      writeFileSync(file, lines.join('\n'));
      expect((await askAbout('startup')).replace(/ version=\S+/, '')).to.equal(
        'done missing min-replicas-max-lag=invalid min-replicas-to-write=2 repl-diskless-sync-delay=3 replicaof=Db5,6379',
      );
    });

    it('appends only replication settings, and only to the version that was read', async () => {
      writeFileSync(file, 'port 1');
      const version = await versionNow();
      expect(await askAbout('append', version, hex('replicaof no one\nloadmodule /tmp/x\n'))).to.match(/^failed only/);
      expect(await askAbout('append', version, hex('replicaof no one\n'))).to.equal('done');
      expect(await askAbout('append', version, hex('replicaof db5 6379\n'))).to.match(/^skipped .* has changed/);
      expect(readFileSync(file, 'utf8')).to.equal('port 1\nreplicaof no one\n');
    });
  });

  for (const [host, asked] of [
    ['127.0.0.1', '127.0.0.1'],
    ['0.0.0.0', '127.0.0.1'],
    ['::1', '[::1]'],
    ['::', '127.0.0.1'],
    ['::', '[::1]'],
  ] as const) {
    it(`finds a server that listens at ${host} by ${asked}`, async () => {
      expect(await listen(host)).to.equal(true);
      expect(await ask(`tail ${asked}:${port} 10`)).to.equal(
        `skipped process ${children[0]?.pid} writes no append-only file`,
      );
    });
  }

  it('finds each of several servers, and one that starts after the search', async () => {
    const program = openLineCoprocess({ launcher: launcherFor('quorate-process'), timers });
    const find = (wanted: number) => program.ask(`find 127.0.0.1:${wanted}`, TIMEOUT_MS);
    const found = (index: number) => ({ isAnswered: true, line: `done ${children[index]?.pid}` });
    try {
      await listen('127.0.0.1');
      const first = port;
      await listen('127.0.0.1');
      expect([await find(port), await find(first)]).to.deep.equal([found(1), found(0)]);
      await listen('127.0.0.1');
      expect([await find(port), await find(first)]).to.deep.equal([found(2), found(0)]);
    } finally {
      await program.close();
    }
  });

  it('finds no process at another address or port', async () => {
    await listen('127.0.0.1');
    for (const address of [`127.0.0.2:${port}`, `127.0.0.1:${port + 1}`, `[::1]:${port}`]) {
      expect(await ask(`tail ${address} 10`)).to.equal('skipped nothing is listening there');
    }
  });

  it('reads the file that the server has open for writing', async () => {
    const file = at('appendonly.aof.1.incr.aof');
    writeFileSync(file, 'SET a b');
    await listen('127.0.0.1', 'a', file);
    expect(await copy('127.0.0.1')).to.deep.equal({ problem: null, text: 'SET a b' });
  });

  for (const [what, name, flags] of [
    ['only reads', 'shadow.aof', 'r'],
    ['writes, but not as an append-only file', 'shadow', 'a'],
  ] as const) {
    it(`reads no file that the server ${what}`, async () => {
      const file = at(name);
      writeFileSync(file, 'secret');
      await listen('127.0.0.1', flags, file);
      const problem = `process ${children[0]?.pid} writes no append-only file`;
      expect(await copy('127.0.0.1')).to.deep.equal({ problem, text: '' });
    });
  }

  it('works only for servers in its allowlist', async () => {
    const allowed = at('allowed');
    await listen('127.0.0.1');
    const pid = children[0]?.pid;
    const line = `kill 127.0.0.1:${port} ${pid} ${uptimeAfter(TIMEOUT_MS)}`;
    writeFileSync(allowed, `server 127.0.0.1:${port + 1}\naddress eth0 127.0.0.1/32\n`);
    expect(await ask(line, allowed)).to.equal(`refused 127.0.0.1:${port} is not a configured server on this host`);
    expect(await ask(line, at('missing'))).to.include('missing: No such file');
    writeFileSync(allowed, `server 127.0.0.1:${port}\n`);
    expect(await ask(line, allowed)).to.equal(`done process ${pid} was killed`);
  });

  it('names the user of a server that runs as another user', async () => {
    await listen('127.0.0.1');
    expect(await ask(`find 127.0.0.1:${port}`)).to.equal(`done ${children[0]?.pid}`);
    const [perl, program] = launcherFor('quorate-process').command;
    const readable = at('quorate-process');
    copyFileSync(program ?? '', readable);
    chmodSync(at(), 0o755);
    const words = ['--reuid=65534', '--clear-groups', perl, readable];
    const launcher = { name: 'quorate-process', command: ['setpriv', ...words], socket: null } as const;
    const other = openLineCoprocess({ launcher, timers });
    const answer = await other.ask(`find 127.0.0.1:${port}`, TIMEOUT_MS);
    await other.close();
    const line = 'skipped it runs as the user root, and quorate-process as nobody';
    expect(answer).to.deep.equal({ isAnswered: true, line });
  });

  it('exits after an invalid request', async () => {
    for (const line of [
      '',
      'kill',
      'kill 127.0.0.1 1 1',
      'tail /etc/shadow 10',
      'read 127.0.0.1:1 1',
      'kill 127.0.0.1:1 -1 1',
    ]) {
      expect(await ask(line), line).to.match(/^! quorate-process: invalid request/);
    }
  });
});
