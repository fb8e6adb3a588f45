import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { expect } from 'chai';
import { findBlocks, getField, parse, validate } from 'keepalived-conf';
import { serverId } from '../../../../../sentinel/index.js';
import { startHttpBed } from '../../../../kit/monitor/http-bed.js';
import { sampleSnapshot } from '../../../../kit/monitor/sample-snapshot.js';
import { ts } from '../../ts-bed.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

/** Stand-ins for keepalived: the first accepts every file, and the second rejects it. */
const CONTENT = '#!/bin/sh\nexit 0\n';
const REJECTING = '#!/bin/sh\necho "$3: (Line 9) WARNING - interface eth0 does not exist" >&2\nexit 5\n';

const NO_MONITOR = '127.0.0.1:1';

describe('ts print keepalived', () => {
  const at = useTempDirectory();
  beforeEach(() => configure());

  /** A configuration of three hosts with two groups; the second group is on two of the hosts. */
  function configure(changes: { readonly address?: string; readonly mode?: string; readonly password?: string } = {}) {
    const { address = '10.0.0.5', mode = 'keepalived', password } = changes;
    const own = `virtual_router_id: 51${password === undefined ? '' : `, password: ${password}`}`;
    const text = `monitor:
  address: ${address}
  peers: [10.0.0.8, 10.0.0.9]
  without_secret: anybody-may-command
  data_dir: ${at('data')}
  keepalived: { config_file: ${at('keepalived.conf')}, pid_file: ${at('pid')} }
groups:
  - name: telemetry
    engine: redis
    servers: [10.0.0.6, 10.0.0.5, 10.0.0.7]
    virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }]
    address_mode: ${mode}
    keepalived: { ${own} }
  - name: events
    engine: redis
    servers: [10.0.0.5:7000, 10.0.0.6:7000]
    virtual_addresses: [{ address: 10.0.0.101/32, interface: eth1 }]
    address_mode: ${mode}
    keepalived: { virtual_router_id: 52 }
`;
    writeFileSync(at('quorate.yaml'), text);
  }

  const print = (words: readonly string[] = [], keepalived: string | null = null, monitor = NO_MONITOR) =>
    ts(['print', 'keepalived', '--config', at('quorate.yaml'), '--monitor', monitor, ...words], { keepalived });

  function program(text: string): string {
    writeFileSync(at('program'), text);
    chmodSync(at('program'), 0o755);
    return at('program');
  }

  const groupsIn = (text: string) => findBlocks(parse({ text }), 'vrrp_instance');

  it('takes the members from the running cluster, whichever of them is the master', async () => {
    const bed = await startHttpBed();
    const printWith = async (...hosts: readonly number[]) => {
      bed.supervisor.snapshots = [sampleSnapshot({ order: hosts.map((n) => serverId(`10.0.0.${n}:6379`)) })];
      return (await print([], null, `127.0.0.1:${bed.server.port}`)).stdout;
    };
    const [before, after] = [await printWith(5, 6, 8), await printWith(8, 6, 5)];
    await bed.server.close();
    expect(before).to.include('keepalived.conf of 10.0.0.8').and.not.include('10.0.0.7');
    expect(after).to.equal(before);
  });

  it('prints the file of every host, in the order of the servers', async () => {
    const { exitCode, stdout } = await print();
    expect(exitCode).to.equal(0);
    const hosts = [...stdout.matchAll(/^# keepalived.conf of (\S+), generated/gm)].map((match) => match[1]);
    expect(hosts).to.deep.equal(['10.0.0.6', '10.0.0.5', '10.0.0.7']);
  });

  it('prints the file of one host, with its groups, its priority and its peers', async () => {
    const { exitCode, stdout } = await print(['--host', '10.0.0.5']);
    expect(exitCode).to.equal(0);
    expect(validate(parse({ text: stdout }))).to.deep.equal([]);
    const [telemetry, events] = groupsIn(stdout);
    if (telemetry === undefined || events === undefined) throw new Error('an instance is missing');
    expect(getField(telemetry, 'vrrp_instance', 'priority')).to.equal(101);
    expect(getField(telemetry, 'vrrp_instance', 'virtual_router_id')).to.equal(51);
    const peers = getField(telemetry, 'vrrp_instance', 'unicast_peer');
    expect(peers?.map(({ address }) => address)).to.deep.equal(['10.0.0.6', '10.0.0.7']);
    expect(getField(events, 'vrrp_instance', 'interface')).to.equal('eth1');
    expect(stdout).to.include('file /run/quorate/telemetry.hold').and.include('file /run/quorate/events.hold');
  });

  it('prints only one group with --group', async () => {
    const { stdout } = await print(['--group', 'events', '--host', '10.0.0.6']);
    expect(groupsIn(stdout)).to.have.length(1);
    expect(stdout).to.include('vrrp_instance events');
  });

  for (const [words, says] of [
    [['--group', 'nothing'], 'group nothing does not use keepalived for its addresses [E_UNKNOWN_GROUP]'],
    [['--host', '10.0.0.9'], 'The hosts are: 10.0.0.6, 10.0.0.5, 10.0.0.7.'],
    [['--reload'], '--reload requires --write'],
    [['--write', '--group', 'events'], '--write cannot be used with --group or --host'],
    [['--write', '--host', '10.0.0.5'], '--write cannot be used with --group or --host'],
  ] as const) {
    it(`refuses ${words.join(' ')}`, async () => {
      const { exitCode, stdout, stderr } = await print(words);
      expect(stderr).to.include(says);
      expect([exitCode, stdout]).to.deep.equal([64, '']);
    });
  }

  it('refuses a configuration without keepalived, and writes nothing on a host without a server', async () => {
    configure({ mode: 'quorate' });
    expect(await print()).to.include({ exitCode: 64, stdout: '' });
    configure({ address: '10.0.0.1' });
    const { exitCode, stderr } = await print(['--write']);
    expect(exitCode).to.equal(64);
    expect(stderr).to.include('10.0.0.1 has no server of these groups');
    expect(existsSync(at('keepalived.conf'))).to.equal(false);
  });

  it('reports whether keepalived accepts the local file, and does not check the files of other hosts', async () => {
    expect((await print([], program(CONTENT))).stderr).to.include('keepalived -t accepts the local file for 10.0.0.5');
    expect((await print(['--host', '10.0.0.6'], program(REJECTING))).stderr).to.equal('');
    expect((await print([], null)).stderr).to.include('keepalived is not installed');
    const { exitCode, stderr } = await print([], program(REJECTING));
    expect(exitCode).to.equal(1);
    expect(stderr).to.include('(Line 9) WARNING - interface eth0 does not exist [E_KEEPALIVED]');
    expect(stderr).not.to.include(tmpdir());
    expect(stderr).to.include('\nCorrect the interface in quorate.yaml').and.not.include('Nothing was written');
  });

  it('shows and writes a missing file, and reports how to activate it', async () => {
    const { exitCode, stdout } = await print(['--write'], program(CONTENT));
    expect(exitCode).to.equal(0);
    expect(stdout).to.include('+    virtual_router_id 51').and.include('systemctl reload keepalived');
    expect(readFileSync(at('keepalived.conf'), 'utf8')).to.equal((await print(['--host', '10.0.0.5'])).stdout);
    expect(statSync(at('keepalived.conf')).mode & 0o777).to.equal(0o644);
    expect(readdirSync(at()).filter((name) => name.includes('new'))).to.deep.equal([]);
  });

  it('writes nothing when the file is up to date', async () => {
    await print(['--write']);
    const { ino } = statSync(at('keepalived.conf'));
    const { exitCode, stdout } = await print(['--write'], program(REJECTING));
    expect([exitCode, stdout]).to.deep.equal([0, `${at('keepalived.conf')} is up to date\n`]);
    expect(statSync(at('keepalived.conf')).ino).to.equal(ino);
  });

  it('shows only the differences, and keeps permissions and links', async () => {
    await print(['--write']);
    const text = readFileSync(at('keepalived.conf'), 'utf8');
    writeFileSync(at('real.conf'), text.replace('virtual_router_id 51', 'virtual_router_id 50'));
    chmodSync(at('real.conf'), 0o600);
    rmSync(at('keepalived.conf'));
    symlinkSync(at('real.conf'), at('keepalived.conf'));
    const { stdout } = await print(['--write']);
    expect(stdout.split('\n').filter((line) => /^[-+] /.test(line))).to.deep.equal([
      '-    virtual_router_id 50',
      '+    virtual_router_id 51',
    ]);
    expect(readFileSync(at('real.conf'), 'utf8')).to.equal(text);
    expect(statSync(at('real.conf')).mode & 0o777).to.equal(0o600);
  });

  it('does not write a file that keepalived refuses', async () => {
    writeFileSync(at('keepalived.conf'), 'global_defs {\n}\n');
    const { exitCode, stderr } = await print(['--write'], program(REJECTING));
    expect(exitCode).to.equal(1);
    expect(stderr).to.include('Nothing was written');
    expect(readFileSync(at('keepalived.conf'), 'utf8')).to.equal('global_defs {\n}\n');
  });

  it('makes a new file that contains a password unreadable to other users', async () => {
    configure({ password: 'telem8ry' });
    await print(['--write']);
    expect(readFileSync(at('keepalived.conf'), 'utf8')).to.include('auth_pass telem8ry');
    expect(statSync(at('keepalived.conf')).mode & 0o777).to.equal(0o640);
  });

  it('reports why it cannot write', async () => {
    const text = readFileSync(at('quorate.yaml'), 'utf8');
    writeFileSync(at('quorate.yaml'), text.replace(at('keepalived.conf'), at('nowhere/keepalived.conf')));
    const { exitCode, stderr } = await print(['--write']);
    expect(exitCode).to.equal(1);
    expect(stderr).to.include('E_KEEPALIVED_FILE').and.include('create the directory');
  });

  it('reloads the running keepalived, and no other process', async () => {
    symlinkSync('/bin/sleep', at('keepalived'));
    const running = spawn(at('keepalived'), ['60']);
    await once(running, 'spawn');
    try {
      writeFileSync(at('pid'), `${process.pid}\n`);
      const wrong = await print(['--write', '--reload']);
      expect(wrong.exitCode).to.equal(1);
      expect(wrong.stderr).to.include('keepalived is not running according to').and.include('E_KEEPALIVED');
      writeFileSync(at('pid'), `${running.pid}\n`);
      const ended = once(running, 'exit');
      const { exitCode, stdout } = await print(['--write', '--reload']);
      expect([exitCode, stdout.split('\n')[1]]).to.deep.equal([0, `keepalived (process ${running.pid}) is reloading`]);
      expect(await ended).to.deep.equal([null, 'SIGHUP']);
    } finally {
      running.kill('SIGKILL');
    }
  });

  it('prints JSON, and neither writes nor reloads with --dry-run', async () => {
    const json = async (...args: string[]): Promise<unknown> => JSON.parse((await print([...args, '--json'])).stdout);
    const { stdout: text } = await print(['--host', '10.0.0.6']);
    expect(await json('--host', '10.0.0.6')).to.deep.equal({ files: [{ host: '10.0.0.6', text }] });
    expect(await json('--write', '--reload', '--dry-run')).to.include({ done: false });
    expect(existsSync(at('keepalived.conf'))).to.equal(false);
    expect(await json('--write')).to.include({ done: true });
    expect(existsSync(at('keepalived.conf'))).to.equal(true);
  });
});
