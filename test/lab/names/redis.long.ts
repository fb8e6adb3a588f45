import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { startOn, type LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { hostName, Names, STOCK_NETWORKING } from '../../kit/lab/hosts/names.js';
import type { Network } from '../../kit/lab/hosts/network.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { startBothClients, type Lab } from '../../kit/lab/lab.js';
import { tsOn } from '../../kit/lab/hosts/ts-command.js';
import { documentOf } from '../../kit/lab/settling.js';
import { expectSound, useLab, expectRecovery } from '../../kit/lab/use-lab.js';
import { waitFor } from '../../kit/wait-for.js';

const names = new Names();
const PUBLIC = '10.77.9.3';

/** Host 1 resolves its own name to 127.0.1.1, host 2 is known by its IPv6 address, and host 3 is behind NAT. */
async function adapt(network: Network, dir: string): Promise<Network> {
  const named = await names.open(network, dir);
  names.publish(2, 'fd77::2');
  names.publish(3, PUBLIC);
  const rules = `table ip nat {
    chain inbound { type nat hook prerouting priority -100; ip daddr ${PUBLIC} dnat to 10.77.0.3; }
    chain outbound { type nat hook postrouting priority 100; oifname "eth0" snat to ${PUBLIC}; }
  }\n`;
  runTool('ip', [...network.inside(3), 'nft', '-f', '-'], rules);
  for (const host of [1, 2, 4]) routeToNat(host);
  return named;
}

function routeToNat(host: number): void {
  names.ip(host, `route replace ${PUBLIC} via 10.77.0.3`);
}

describe('Redis hosts that are known by name', () => {
  let lab: Lab;
  let master: LabHost;
  const program = quoratedProgram({ replica_timeout: '2s' });
  const redisLines = [...program.redisLines, ...STOCK_NETWORKING];
  useLab({ program: { ...program, redisLines }, adapt }, (opened) => (lab = opened));
  beforeEach(async () => {
    master = lab.host(1);
    await switchTo(1);
    await startBothClients(lab, 1);
  });

  async function switchTo(host: number): Promise<void> {
    if ((await lab.master()).number === host) return;
    // The host behind NAT gets the request at its public address.
    const { code, stderr } = await tsOn(lab.host(2), 'switchover', `DB${host}.lab.test`, '--monitor', hostName(3));
    expect(code, stderr).to.equal(0);
    await lab.settle();
  }

  const awaitSuccessor = (sinceMs: number, former = master) =>
    lab.waitForSuccessor(former.number, { sinceMs, timeoutMs: 30_000 });

  it('are shown and addressed by name, and each can be the master', async () => {
    const { servers } = await documentOf(master);
    expect(servers.map(({ host }) => host)).to.have.members([1, 2, 3].map(hostName));
    for (const next of [2, 3, 1]) {
      await switchTo(next);
      await lab.waitForAcknowledged('following', { by: next, sinceMs: sharedNowMs() });
    }
    const { stdout } = await tsOn(lab.host(1), 'check', 'cluster');
    expect(stdout).to.match(/^PASS +db1.lab.test, db2.lab.test, db3.lab.test +reaches every server$/m);
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });

  it('refuse a new host whose name does not resolve', async () => {
    const { code, stderr } = await tsOn(master, 'add', 'host', 'db9.lab.test');
    expect(code).not.to.equal(0);
    expect(stderr).to.include('the name db9.lab.test does not resolve');
  });

  it('refuse a new group with such a name, unless it is forced', async () => {
    const { code, stderr } = await tsOn(master, 'add', 'group', 'web', '--engine', 'http', '--servers', 'db9.lab.test');
    expect(code).not.to.equal(0);
    expect(stderr).to.include('the name db9.lab.test does not resolve').and.include('--force');
  });

  it('name the servers of a group that a Sentinel client adds by IP address', async () => {
    const servers = [1, 3].map((host) => {
      const { dir } = lab.host(host);
      const own = ['--port', '6380', '--protected-mode', 'no', '--save', '', '--dbfilename', 'cache.rdb'];
      const args = [
        ...own,
        '--repl-diskless-sync-delay',
        '0',
        ...(host === 1 ? [] : ['--replicaof', '10.77.0.1', '6380']),
      ];
      return startOn(lab.network, host, {
        name: 'cache',
        command: 'redis-server',
        args,
        cwd: dir,
        logFile: join(dir, 'cache.log'),
      });
    });
    const started = await Promise.all(servers);
    lab.untilRepaired(async () => {
      await tsOn(master, 'remove', 'group', 'cache', '--force', '--yes');
      for (const server of started) await server.stop(1000);
    });
    const add = () => lab.host(2).ask('resp', 'SENTINEL', 'MONITOR', 'cache', '10.77.0.1', '6380', '2');
    await waitFor('the group to be added', async () => (await add()) === 'OK');
    expect((await tsOn(master, 'config', 'show')).stdout).to.match(/db1\.lab\.test:6380[^]*db3\.lab\.test:6380/);
  });

  it('block a hung master', async () => {
    await awaitSuccessor(lab.signalServer(master.number, 'SIGSTOP'));
    await expectRecovery(lab);
  });

  it('stop a partitioned master whose monitor is dead', async () => {
    master.monitor.kill('SIGKILL');
    await awaitSuccessor(lab.cut(between([master.number], lab.others(master.number))));
    await expectRecovery(lab);
  });

  it('restart and fail over while DNS is silent', async () => {
    names.setSilent(true);
    lab.untilRepaired(() => names.setSilent(false));
    for (const { monitor } of lab.hosts) {
      await monitor.stop(3000);
      await monitor.restart();
      await lab.settle();
    }
    const former = await lab.master();
    await waitFor('a healthy table', async () => (await tsOn(former, 'show', 'server')).code === 0);
    await awaitSuccessor(lab.signalServer(former.number, 'SIGKILL'), former);
    await lab.settle();
    await expectSound(lab);
  });

  it('report a name that no longer resolves, and keep using its last address', async () => {
    names.publish(2, null);
    lab.untilRepaired(() => names.publish(2, 'fd77::2'));
    const text = 'db2.lab.test cannot be resolved. The last known addresses are used.';
    await waitFor('the finding', async () => (await tsOn(master, 'status')).stdout.replace(/\s+/g, ' ').includes(text));
    await lab.settle();
  });

  it('tell the operator that a monitor has another secret, and not to start it', async () => {
    const { dir, monitor } = lab.host(2);
    const secret = readFileSync(join(dir, 'secret'));
    await monitor.stop(3000);
    writeFileSync(join(dir, 'secret'), 'the secret before a rotation\n');
    lab.untilRepaired(async () => {
      await monitor.stop(3000);
      writeFileSync(join(dir, 'secret'), secret);
    });
    await monitor.restart();
    // Host 1 dials host 2, which dials host 3.
    for (const host of [lab.host(1), lab.host(3)])
      await waitFor('the advice', async () =>
        /refused:\s+the\s+secrets\s+do\s+not/.test((await tsOn(host, 'status')).stdout),
      );
  });

  describe('when a host is lost', () => {
    let address = '10.77.0.1';
    let foreign: ProcessHandle | undefined;
    const socket = (): string => join(lab.host(1).dir, 'foreign.sock');

    async function replaceFirstHost(...options: readonly string[]): Promise<void> {
      const { dir } = lab.host(1);
      await lab.crash(1);
      names.ip(4, `addr add ${address}/24 dev eth0`);
      const args = ['--bind', address, '--protected-mode', 'no', '--save', '', '--unixsocket', socket(), ...options];
      const launch = { name: 'foreign', command: 'redis-server', args, cwd: dir, logFile: join(dir, 'foreign.log') };
      foreign = await startOn(lab.network, 4, launch);
      for (const host of [2, 3]) names.ip(host, 'neigh flush all');
    }

    async function bootAt(next: string): Promise<void> {
      lab.network.setLink(1, 'up');
      names.renumber(1, (address = next));
      routeToNat(1);
      await lab.boot(1);
      names.publish(1, address);
    }

    afterEach(() => foreign?.stop(1000));

    it('replace the master, although a Redis at its address rejects their login; the host returns at a new address', async () => {
      const sinceMs = sharedNowMs();
      await replaceFirstHost('--requirepass', 'another');
      await awaitSuccessor(sinceMs);
      await bootAt('10.77.0.11');
      await lab.settle();
      await expectSound(lab);
    });

    it('never again admit a machine whose name a new one has taken', async () => {
      await switchTo(2);
      const { dir } = lab.host(1);
      const [state, former, fresh] = [join(dir, 'quorate'), join(dir, 'former'), join(dir, 'fresh')];
      const moveTo = async (next: string, kept: string, restored?: string): Promise<void> => {
        await lab.crash(1);
        renameSync(state, kept);
        if (restored !== undefined) renameSync(restored, state);
        await bootAt(next);
      };
      const oldAddress = address;
      await moveTo('10.77.0.15', former);
      await lab.settle();
      for (const host of [2, 3]) {
        await lab.host(host).monitor.stop(3000);
        await lab.host(host).monitor.restart();
        await lab.settle();
      }
      await moveTo(oldAddress, fresh, former);
      const refusal = 'another machine has replaced this one';
      await waitFor('the refusal', async () =>
        (await tsOn(lab.host(1), 'status')).stdout.replace(/\s+/g, ' ').includes(refusal),
      );
      // The machine that has crashed counts as live until its heartbeats are overdue.
      for (const host of [2, 3]) {
        const live = async () => (await documentOf(lab.host(host))).monitors.filter(({ is_live }) => is_live);
        await waitFor(`two live monitors on host ${host}`, async () => (await live()).length === 2);
      }
      await moveTo('10.77.0.15', former, fresh);
      await lab.settle();
      await expectSound(lab);
    });

    it('change nothing on a Redis at its address, although that accepts their login', async () => {
      await switchTo(2);
      await replaceFirstHost();
      const ask = async (...command: [string, ...string[]]) =>
        String(await askRedis({ path: socket(), command, timeoutMs: 2000 }));
      const visits = async () =>
        Number(/cmdstat_client\|setname:calls=(\d+)/.exec(await ask('INFO', 'commandstats'))?.[1]);
      await waitFor('many visits by the monitors', async () => (await visits()) >= 20);
      const { servers } = await documentOf(lab.host(2));
      expect(servers.find(({ host }) => host === hostName(1))?.role).not.to.equal('master');
      await bootAt('10.77.0.21');
      await lab.settle();
      const commands = [...(await ask('INFO', 'commandstats')).matchAll(/cmdstat_(\S+?):/g)].map(([, name]) => name);
      expect(commands).to.have.members(['client|setname', 'info']);
      await expectSound(lab);
    });
  });
});
