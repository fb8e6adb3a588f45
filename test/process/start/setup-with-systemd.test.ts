import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { DROP_IN } from '../../../src/cli/commands/setup/process-unit.js';
import { ROOT } from '../../../tools/root.js';
import { GROUP } from '../../kit/process/site.js';
import { runCommand } from '../../kit/run-command.js';
import { stopAllRedis, freshRedis } from '../../kit/servers/redis-server.js';
import { TakeoverSite } from './takeover-site.js';

/** Runs its arguments with a copy of /etc, and the sign of a running systemd. */
const ENTER = `mount --bind "$0/etc" /etc
mount -t tmpfs tmpfs /run
mkdir -p /run/systemd/system
PATH="$0/bin:$PATH" exec "$@"`;

describe('the set-up of a host with systemd, whose monitor cannot start', () => {
  let site: TakeoverSite;
  const at = (path: string): string => join(site.dir, path);
  const redisConf = (): string => join(site.server(1).dir, 'redis.conf');

  const ts = (...words: readonly string[]): Promise<string> => run(join(ROOT, 'bin/ts'), ...words);

  function run(...command: readonly string[]): Promise<string> {
    const args = ['--mount', 'sh', '-ec', ENTER, site.dir, ...command];
    return new Promise((resolve) => void execFile('unshare', args, (_, stdout, stderr) => resolve(stdout + stderr)));
  }

  before(async () => {
    site = new TakeoverSite();
    await site.startServers();
    await site.startSentinels([`sentinel down-after-milliseconds ${GROUP} 600000`]);
    await runCommand('sh', ['-ec', 'cp -a /etc "$0"; rm -rf "$0/quorate"', at('etc')], 60_000);
    mkdirSync(at('bin'));
    const systemctl = `#!/bin/sh
case "$*" in
  show*) printf '%s\\n' Id=sentinel.service 'ExecStart={ argv[]=sentinel ${site.conf(1)} ; }' UnitFileState=enabled ;;
  'enable --now quorated') cat ${DROP_IN} ${redisConf()} > ${at('at-start')}; exit 1 ;;
  *) echo "$*" >> ${at('calls')} ;;
esac
`;
    writeFileSync(at('bin/systemctl'), systemctl, { mode: 0o755 });
  });

  after(() => site?.close().then(stopAllRedis));

  it('refuses a data directory to which the service cannot write', async () => {
    expect(await ts('setup', '--data-dir', '/srv/quorate')).to.include('can write only to /var/lib/quorate');
  });

  it('plans a drop-in for a server that does not run as redis', async () => {
    const { host, dir } = await freshRedis();
    const own = join(dir, 'redis.conf');
    const output = await ts('setup', '--dry-run', '--address', host, '--server-config', own);
    expect(output).to.include(`create ${DROP_IN}`);
  });

  it('plans a guard where nftables does not work, and refuses a host that can have neither @long', async () => {
    const { dir } = await freshRedis();
    const address = (verb: string) => runCommand('ip', ['address', verb, '10.99.0.1/32', 'dev', 'lo'], 5000);
    const setup = [join(ROOT, 'bin/ts'), 'setup', '--dry-run', '--address', '10.99.0.1'];
    const command = [...setup, '--server-config', join(dir, 'redis.conf')];
    const unprivileged = ['setpriv', '--bounding-set=-net_admin,-sys_ptrace', ...command];
    await address('add');
    try {
      expect(await run('setpriv', '--bounding-set=-net_admin', ...command)).to.include('use a guard as the watchdog');
      expect(await run(...unprivileged))
        .to.match(/no watchdog can be armed on this host: nft: .*not permitted.*CAP_SYS_PTRACE/)
        .and.include('--without-watchdog');
      expect(await run(...unprivileged, '--without-watchdog')).to.include('this will:');
      expect(await run(...command))
        .to.include('this will:')
        .and.not.include('use a guard');
    } finally {
      await address('delete');
    }
  });

  it('undoes a takeover, so that no server starts fenced under Sentinel', async () => {
    expect(await ts('setup', '--from', site.conf(1), '--yes')).to.include('enable --now quorated failed');
    const fenced = /redis-managed|2147483647/;
    expect(readFileSync(at('at-start'), 'utf8'))
      .to.match(fenced)
      .and.include('User=root');
    expect(readFileSync(redisConf(), 'utf8')).not.to.match(fenced);
    expect(['/etc/quorate', DROP_IN].filter((path) => existsSync(at(path)))).to.deep.equal([]);
    expect(readFileSync(at('calls'), 'utf8').trim().split('\n')).to.deep.equal([
      'disable --now sentinel.service',
      'disable --now quorated',
      'stop quorate-*',
      'start sentinel.service',
      'enable sentinel.service',
    ]);
  });
});
