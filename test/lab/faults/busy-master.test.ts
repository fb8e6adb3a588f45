import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import type { Lab } from '../../kit/lab/lab.js';
import { documentOf } from '../../kit/lab/settling.js';
import { useLab } from '../../kit/lab/use-lab.js';

function awaitStatus(lab: Lab, { address }: LabHost, wanted: string): Promise<void> {
  return lab.waitFor(`the status ${wanted}`, async () => {
    const { servers } = await documentOf(lab.host(1));
    const status = servers.find(({ host }) => host === address)?.status;
    return status?.kind === 'down' && status.text === wanted ? null : `it is ${status?.text}`;
  });
}

/** Occupies the server without a client that a fence could disconnect: the reply is not awaited. */
function occupy(host: LabHost, ...command: [string, ...string[]]): void {
  void host.ask('redis', ...command).catch(String);
}

const fullSyncsOf = async (host: LabHost) =>
  /sync_full:(\d+)/.exec(String(await host.ask('redis', 'INFO', 'stats')))?.[1];

const LINES = [
  'enable-debug-command yes',
  // A PING that the master adds to its stream after its sleep would make it diverge.
  'repl-ping-replica-period 3600',
  'repl-timeout 7200',
  // Makes Redis handle SIGALRM, with which a test ends a sleep.
  'watchdog-period 3600000',
];

/** How long the monitors get to replace or kill a server that they must leave alone. */
const OBSERVE_MS = 7000;

describe('a busy master', () => {
  let lab: Lab;
  const program = quoratedProgram({ reboot_after: '10m' });
  useLab({ program: { ...program, redisLines: [...program.redisLines, ...LINES] } }, (opened) => (lab = opened));

  it('is named as busy, is replaced once, and rejoins with its data', async () => {
    const first = await lab.master();
    const pids = lab.hosts.map(({ server }) => server?.pid());
    await first.ask('redis', 'SET', 'key', 'x');
    occupy(first, 'DEBUG', 'SLEEP', '600');
    await awaitStatus(lab, first, 'busy (slow command)');
    await lab.waitFor('another master', () => lab.master().then((now) => (now === first ? 'none' : null), String));
    first.server?.kill('SIGALRM');
    await lab.settle();
    const second = await lab.master();
    expect(second.number).not.to.equal(first.number);
    expect(await fullSyncsOf(second)).to.equal('0');
    occupy(second, 'DEBUG', 'SLEEP', '600');
    await awaitStatus(lab, second, 'busy (slow command)');
    await pause(timers, OBSERVE_MS);
    second.server?.kill('SIGALRM');
    await lab.settle();
    expect((await lab.master()).number).to.equal(second.number);
    expect(lab.hosts.map(({ server }) => server?.pid())).to.deep.equal(pids);
  });

  it('accepts writes while both replicas wait for a full sync and receive it, and requires one again afterwards @long', async () => {
    const master = await lab.master();
    const required = async () => String(await master.ask('redis', 'CONFIG', 'GET', 'min-replicas-to-write'));
    const isSaving = () => readdirSync(master.dir).some((name) => /^temp-\d+\.rdb$/.test(name));
    await master.ask('redis', 'SET', 'key', 'x');
    await master.ask('redis', 'CONFIG', 'SET', 'rdb-key-save-delay', '6000000');
    await master.ask('redis', 'BGSAVE');
    await master.ask('redis', 'DEBUG', 'CHANGE-REPL-ID');
    await master.ask('redis', 'CLIENT', 'KILL', 'TYPE', 'replica');
    await lab.waitFor('no required replica', async () => ((await required()).endsWith(',0') ? null : 'one'));
    expect(isSaving()).to.equal(true);
    const [replies, statuses] = [new Set<unknown>(), new Set<string>()];
    await lab.waitFor('the transfer', async () => {
      replies.add(await master.ask('redis', 'SET', 'key', 'y').catch(String));
      const { servers } = await documentOf(master);
      const replicas = servers.filter(({ host }) => host !== master.address).map(({ status }) => status.text);
      if (isSaving()) statuses.add(replicas.join());
      return replicas.includes('syncing') ? null : replicas.join();
    });
    expect([...replies]).to.deep.equal(['OK']);
    // The save holds their sockets open, so the replicas themselves report a link.
    expect([...statuses]).to.include('link down,link down');
    expect(await master.ask('redis', 'INFO', 'replication')).not.to.include('state=online');
    await master.ask('redis', 'CONFIG', 'SET', 'rdb-key-save-delay', '0');
    await lab.waitFor('a required replica', async () => ((await required()).endsWith(',1') ? null : 'none'));
    await lab.settle();
    expect((await lab.master()).number).to.equal(master.number);
  });

  it('finishes its final save while all servers shut down', async () => {
    const master = await lab.master();
    await master.ask('redis', 'SET', 'unsaved', 'x');
    for (const host of lab.hosts) {
      // After a full sync, a replica receives nothing until its first acknowledgement, up to a second later.
      await lab.waitFor('the key', async () => ((await host.ask('redis', 'GET', 'unsaved')) === 'x' ? null : 'none'));
      await host.ask('redis', 'CONFIG', 'SET', 'rdb-key-save-delay', '600000000');
    }
    for (const host of lab.hosts) occupy(host, 'SHUTDOWN', 'SAVE', 'NOW');
    await awaitStatus(lab, master, 'busy (saving)');
    await pause(timers, OBSERVE_MS);
    await lab.waitFor('the end of all servers', () => {
      const saving = lab.hosts.filter(({ server }) => server?.isAlive());
      for (const { server } of saving) server?.kill('SIGALRM');
      return saving.length === 0 ? null : `${saving.length} still save`;
    });
    for (const { dir } of lab.hosts) expect(readFileSync(join(dir, 'dump.rdb'), 'latin1')).to.include('unsaved');
    await lab.repair();
    await lab.settle();
    expect(await (await lab.master()).ask('redis', 'GET', 'unsaved')).to.equal('x');
  });
});
