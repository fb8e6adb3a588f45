import { expect } from 'chai';
import { readText } from '../kit/source/source-tree.js';
import { waitFor } from '../kit/wait-for.js';
import type { DebianHost } from './debian-host.js';
import { followAdvice } from './follow-advice.js';
import { guideSteps } from './guide-steps.js';
import { asTyped, InstallSite } from './site.js';

const GUIDE = 'docs/start/migrate-from-sentinel.md';
const HOOK_TIMEOUT_MS = 900_000;
/** After each split vote, the Sentinels wait for twice their `failover-timeout`. */
const SENTINEL_TIMEOUT_MS = 150_000;

/** Debian's packages with the least that makes them a replicated group. */
const sentinelSetup = ({ address }: DebianHost): string => `
  apt-get install -y redis-server redis-sentinel
  systemctl stop redis-server redis-sentinel
  printf '%s\\n' 'bind * -::*' 'protected-mode no' '${address === '10.0.0.5' ? '' : 'replicaof 10.0.0.5 6379'}' >> /etc/redis/redis.conf
  sed -i '/^bind /d; /^sentinel .*mymaster/d' /etc/redis/sentinel.conf
  printf '%s\\n' 'sentinel monitor telemetry 10.0.0.5 6379 2' 'sentinel down-after-milliseconds telemetry 5000' \\
    'sentinel failover-timeout telemetry 10000' >> /etc/redis/sentinel.conf
  systemctl start redis-server`;

describe('three stock Debian hosts with Redis Sentinel', function () {
  this.timeout(400_000);
  let site: InstallSite;

  before(async function () {
    this.timeout(HOOK_TIMEOUT_MS);
    site = await InstallSite.open();
    await Promise.all(site.hosts.map((host) => host.run(sentinelSetup(host))));
    await waitFor('both replicas', () => holds(site.host('10.0.0.5'), 'redis-cli INFO | grep -c online | grep -x 2'));
    await Promise.all(site.hosts.map((host) => host.run('systemctl start redis-sentinel')));
    await awaitSentinels();
    await site.host('10.0.0.5').run('redis-cli -e SET before migration');
  });
  after(() => site?.close());

  const holds = async (host: DebianHost, script: string): Promise<boolean> => (await host.attempt(script)).code === 0;

  async function awaitSentinels(): Promise<void> {
    const isReady = `redis-cli -p 26379 INFO | grep -q 'status=ok.*slaves=2,sentinels=3'
      redis-cli -p 26379 SENTINEL CKQUORUM telemetry | grep -q '^OK 3 '`;
    for (const host of site.hosts) await waitFor('the Sentinels', () => holds(host, isReady), SENTINEL_TIMEOUT_MS);
  }

  /** @returns the new master, once it has accepted a write */
  async function loseMaster(key: string): Promise<DebianHost> {
    const former = await site.master();
    await former.run('redis-cli -e SAVE && systemctl mask --runtime redis-server && kill -KILL $(pidof redis-server)');
    await waitFor('another master', async () => (await site.master()) !== former, SENTINEL_TIMEOUT_MS);
    const master = await site.master();
    await waitFor('a write', () => holds(master, `redis-cli -e SET ${key} failover`));
    await former.run('systemctl unmask --runtime redis-server && systemctl restart redis-server');
    return master;
  }

  it('keep their master and their Redis processes when they follow the migration guide', async () => {
    const processes = () => Promise.all(site.hosts.map((host) => host.run('pidof redis-server')));
    const before = await processes();
    const steps = [...readText(GUIDE).matchAll(/^## (\d\. .*)$/gm)].map(([, heading]) => `${GUIDE}#${heading}`);
    expect(steps).to.have.length(3);
    await site.follow(steps[0] ?? '');
    const [file] = /\S+$/.exec(guideSteps(steps[1] ?? '', [])[0]?.script.trim() ?? '') ?? [];
    await followAdvice(site, {
      ask: `ts check config ${file}`,
      advice: 'setup --from',
      outcome: 'true',
      isUnsettled: true,
    });
    const first = await site.host('10.0.0.5').run('cat advised');
    expect(first).to.include('stop and disable redis-sentinel.service');
    await site.host('10.0.0.5').run('redis-cli -e SET during migration');
    const ask = 'redis-cli -p 26379 SENTINEL GET-MASTER-ADDR-BY-NAME telemetry | grep -x 10.0.0.5';
    await waitFor('an answer at 127.0.0.1', () => holds(site.host('10.0.0.5'), ask));
    await site.follow(steps[2] ?? '', (script) => asTyped(script, [first]));
    for (const host of site.hosts) {
      await host.run(`${ask} && ts check config /etc/quorate/quorate.yaml`);
      expect(await holds(host, 'systemctl is-enabled redis-sentinel')).to.equal(false);
      await waitFor('the end of the takeover', () => holds(host, '! grep takeover_from /etc/quorate/*.yaml'));
    }
    expect((await site.master()).address).to.equal('10.0.0.5');
    expect(await processes()).to.deep.equal(before);
  });

  it('fail over under Quorate', async () => {
    await loseMaster('quorate');
    await site.settle();
  });

  it('fail over under Sentinel after the rollback, and accept writes after a reboot', async () => {
    await site.follow(`${GUIDE}#Rolling back`);
    await awaitSentinels();
    await site.host('10.0.0.5').run('redis-cli -e SET after rollback');
    const master = await loseMaster('sentinel');
    expect(await master.run('redis-cli MGET before quorate after')).to.equal('migration\nfailover\nrollback\n');
    await master.reboot();
    expect(await holds(master, 'systemctl is-active quorated')).to.equal(false);
    for (const host of site.hosts) {
      expect(await host.run('redis-cli CONFIG GET min-replicas-to-write')).to.equal('min-replicas-to-write\n0\n');
    }
    const isWritable = async () => holds(await site.master(), 'redis-cli -e SET after reboot');
    await waitFor('a write', isWritable, SENTINEL_TIMEOUT_MS);
  });
});
