import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ts } from '../../kit/process/programs.js';
import { GROUP } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';
import { HOSTS, TakeoverSite } from './takeover-site.js';
import { startIoredis, startPython, type Writer } from './takeover-writers.js';

/** The rights that Redis documents for Sentinel. */
const SENTINEL_USER =
  'user sentinel on >for-servers allchannels +multi +slaveof +ping +exec +subscribe +config|rewrite +role +publish +info +client|setname +client|kill +script|kill';

describe('a takeover from Sentinels with users, scripts, a renamed command and members that are gone', () => {
  let site: TakeoverSite;
  let writers: readonly Writer[] = [];
  const calls = (script: string) => readFileSync(join(site.dir, `${script}.log`), 'utf8').split('\n');

  before(async () => {
    site = new TakeoverSite();
    site.cliArgs = ['--no-auth-warning', '-a', 'for-clients'];
    await site.startServers({ args: [SENTINEL_USER, 'rename-command CONFIG settings'] });
    const scripts = ['notification-script', 'client-reconfig-script'].map((script) => {
      const file = join(site.dir, script);
      writeFileSync(file, `#!/bin/sh\nIFS='|'\necho "$*" >> ${file}.log\n`, { mode: 0o755 });
      return `sentinel ${script} ${GROUP} ${file}`;
    });
    await site.startSentinels([
      'requirepass for-clients',
      'user app on >for-app allchannels +@all',
      `sentinel auth-user ${GROUP} sentinel`,
      `sentinel auth-pass ${GROUP} for-servers`,
      `sentinel known-replica ${GROUP} 127.0.5.8 6379`,
      `sentinel known-replica ${GROUP} 127.0.5.9 6379`,
      `sentinel known-sentinel ${GROUP} 127.0.5.9 26379 ${'9'.repeat(40)}`,
      ...scripts,
    ]);
  });

  after(async () => {
    await Promise.all(writers.map((writer) => writer.stop()));
    await site.close();
  });

  it('is refused with advice that works, until Quorate can run its commands', async () => {
    const unknown = await site.replace(1);
    expect(unknown.output).to.match(/does not know CONFIG.*\n.*SENTINEL SET telemetry rename-command CONFIG NEW-NAME/);
    for (const n of HOSTS) await site.ask(n, 'SENTINEL', 'SET', GROUP, 'rename-command', 'CONFIG', 'settings');
    const { code, output } = await site.replace(1);
    const grant = /^ +(ACL SETUSER sentinel \+replicaof .*)$/m.exec(output)?.[1] ?? output;
    expect([code, existsSync(site.etc(1)), site.monitor(1).isAlive()], output).to.deep.equal([1, false, true]);
    const words = (grant.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replaceAll('"', ''));
    for (const n of HOSTS) expect(await site.server(n).cli(...words), grant).to.equal('OK');
  });

  it('moves all hosts without a failed or lost write', async () => {
    writers = [startIoredis(site.addresses, 'for-clients'), startPython(site.addresses)];
    const write = (more: number) => {
      const wanted = writers.map(({ results }) => results.length + more);
      return waitFor('writes', () => writers.every(({ results }, index) => results.length > (wanted[index] ?? 0)));
    };
    await write(5);
    const outputs: string[] = [];
    for (const n of HOSTS) {
      const { code, output } = await site.replace(n);
      expect(code, output).to.equal(0);
      outputs.push(output);
      await waitFor('the master', async () => (await site.master(n)) === site.address(1));
      await write(25);
    }
    await site.settle();
    await write(25);
    await Promise.all(writers.map((writer) => writer.stop()));
    expect(outputs[0]?.match(/(?<=Dropped: )\S+/g)).to.have.members([
      '127.0.5.8:6379',
      '127.0.5.9:6379',
      '127.0.5.9:26379',
    ]);
    expect(outputs[0]).to.include('Not converted: sentinel failover-timeout').and.not.include('for-servers');
    expect(outputs[1]).to.include('Sentinel still runs on 127.0.5.3');
    expect(outputs[2]).to.include('Quorate has taken over on all 3 hosts');
    for (const { library, results } of writers) {
      expect(results.filter((each) => typeof each === 'string')).to.deep.equal([]);
      const stored = (await site.server(1).cli('SMEMBERS', library)).split('\n');
      expect(stored).to.include.members(results.map((_, index) => String(index)));
      const pauses = results.map((atMs, index) => Number(atMs) - Number(results[index - 1] ?? atMs));
      console.log(`      ${library}: ${results.length} writes, longest pause ${Math.round(Math.max(...pauses))} ms`);
    }
  });

  it('lets the same clients log in, and only requirepass change anything', async () => {
    const asApp = ['--user', 'app', '--pass', 'for-app'];
    expect(await site.ask(2, 'AUTH', 'app', 'for-app')).to.equal('OK');
    expect(await site.ask(2, ...asApp, 'SENTINEL', 'FAILOVER', GROUP)).to.match(/^NOAUTH/);
    expect(await site.ask(2, 'AUTH', 'other', 'for-app')).to.match(/^WRONGPASS/);
    expect(await site.ask(2, 'ACL', 'WHOAMI')).to.equal('default');
  });

  it('asks root to end the takeover, and leaves nothing to report', async () => {
    for (const n of HOSTS) {
      const file = site.etc(n, 'quorate.yaml');
      await waitFor('the flag', () => existsSync(join(site.dataDir(n), 'members-changed')));
      const texts = () => [file, site.etc(n, 'members.yaml')].map((each) => readFileSync(each, 'utf8')).join();
      expect(texts()).to.include('takeover_from');
      await ts('config', 'pull', '--config', file);
      site.monitor(n).kill('SIGHUP');
      expect(texts()).not.to.match(/takeover_from|for-servers|for-clients/);
      expect(readFileSync(join(site.server(n).dir, 'redis.conf'), 'utf8')).to.match(/^include .*redis-managed/m);
    }
    await waitFor('a status without a notice', async () => {
      const { stdout } = await ts('status', '--config', site.etc(2, 'quorate.yaml'));
      expect(stdout).to.include(GROUP).and.not.include('.yaml');
      return true;
    });
  });

  it("fails over, and runs the scripts with Sentinel's arguments @long", async () => {
    await site.server(1).kill('SIGKILL');
    await waitFor('three calls', () => calls('client-reconfig-script').length > 3);
    const [former, master] = [site.address(1), site.address(await site.waitForSuccessor(1, [2]))];
    await waitFor('the master', async () => (await site.master(2)) === master);
    expect(calls('client-reconfig-script').toSorted().slice(1)).to.deep.equal(
      ['leader', 'observer', 'observer'].map((role) => `${GROUP}|${role}|start|${former}|6379|${master}|6379`),
    );
    const switched = `+switch-master|${GROUP} ${former} 6379 ${master} 6379`;
    await waitFor(switched, () => calls('notification-script').includes(switched));
    const down = calls('notification-script').filter((call) => call === `+sdown|master ${GROUP} ${former} 6379`);
    expect(down.length).to.be.within(1, HOSTS.length);
  });
});
