import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import {
  addressesOf,
  LONG_LEASE,
  expectOneHolder,
  expectToOutliveMonitor,
  switchOverFrom,
  watchLab,
} from '../../kit/lab/addresses/address-lab.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { openKeepalivedLab, type KeepalivedLab } from '../../kit/lab/addresses/keepalived-lab.js';
import type { Lab } from '../../kit/lab/lab.js';
import { LAB_GROUP } from '../../kit/lab/hosts/monitor-program.js';
import { documentOf } from '../../kit/lab/settling.js';
import type { AddressWatch } from '../../kit/lab/watch/watch.js';
import { leaseEndOf } from '../../kit/lab/writes/lease-end.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a virtual address that keepalived moves', () => {
  let site: KeepalivedLab;
  let lab: Lab;
  let watch: AddressWatch;
  let old: number;

  before(async () => {
    site = await openKeepalivedLab();
    lab = site.lab;
  });

  beforeEach(async () => {
    await lab.settle();
    watch = await watchLab(lab);
    old = (await lab.master()).number;
    await watch.waitForAnswers(old);
  });

  afterEach(async () => {
    await watch?.stop();
    await lab.restore();
    for (const { number } of lab.hosts) await site.start(number);
  });

  after(() => lab?.close());

  it('is on the host of the master, and no monitor shows a note', async () => {
    expect(watch.holders()).to.deep.equal([old]);
    const notes = await Promise.all(lab.hosts.map(async (host) => (await documentOf(host)).notes));
    expect(notes.flat()).to.deep.equal([]);
    expectOneHolder(watch);
  });

  it('answers on the next host after the master process was killed', async () => {
    await watch.answeredElsewhere(old, lab.signalServer(old, 'SIGKILL'));
    await lab.repair();
    await lab.settle();
    await watch.waitFor((await lab.master()).number);
    expectOneHolder(watch);
  });

  it('is removed from a partitioned host before another host has it, and does not return with that host', async () => {
    const { host } = await watch.answeredElsewhere(old, lab.cut(between([old], lab.others(old))));
    lab.heal();
    await lab.settle();
    expect(watch.holders()).to.deep.equal([host]);
    expect((await lab.master()).number).to.equal(host);
    expectOneHolder(watch);
  });

  it('moves with a switchover', async () => {
    const { host } = await watch.answeredElsewhere(old, await switchOverFrom(lab, old));
    await lab.settle();
    expect((await lab.master()).number).to.equal(host);
    expectOneHolder(watch);
  });

  it('stays when keepalived is killed, and a note says so until keepalived runs again', async () => {
    await site.kill(old);
    const note = (): Promise<string | undefined> => noteOf(lab, old);
    await lab.waitFor('a note', async () => ((await note()) === undefined ? 'there is none' : null));
    expect(await note()).to.include('keepalived is not running');
    const report = async () => (await addressesOf(lab.host(old))).addresses[0];
    expect(await report())
      .to.include({ is_assigned: true })
      .and.to.have.property('problem')
      .that.is.a('string');
    expect(watch.holders()).to.deep.equal([old]);
    await site.start(old);
    await lab.waitFor('the note to go', async () => (await note()) ?? null);
    await watch.waitForAnswers(old);
    expect(await report()).to.include({ is_assigned: true, problem: null });
    expectOneHolder(watch);
  });

  it('stays with its master, which accepts writes again, when a switchover is requested while keepalived is dead', async () => {
    await site.kill(old);
    const answer = await lab.host(old).ask('resp', 'SENTINEL', 'FAILOVER', LAB_GROUP).then(String, String);
    // The switchover ends by its own timeout, not because the other monitors find the leader lost.
    const logs = () => lab.hosts.map(({ dir }) => readFileSync(join(dir, 'quorated.log'), 'utf8')).join('');
    await waitFor(`the rollback after ${answer}`, () => logs().includes('"event":"switchover-rolled-back"'));
    await waitFor('a write', async () => (await lab.host(old).ask('redis', 'SET', 'served', 'on')) === 'OK');
    expect(watch.holders()).to.deep.equal([old]);
    await site.start(old);
    await lab.settle();
    await watch.waitForAnswers(old);
    expectOneHolder(watch);
  });

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    it(`is removed when the lease expires, even if the monitor gets ${signal}, and comes back with the monitor`, async () => {
      lab.host(old).monitor.kill(signal);
      const voters = lab.hosts.filter(({ number }) => number !== old);
      const leaseEndMs = Math.max(...(await Promise.all(voters.map((voter) => leaseEndOf(documentOf(voter))))));
      await watch.waitFor(null);
      // A slow watcher sees the address for the last time earlier, never later.
      expect(watch.holdings().findLast(({ host }) => host === old)?.toMs).to.be.below(leaseEndMs);
      await lab.repair();
      await lab.settle();
      await watch.waitFor((await lab.master()).number);
      expectOneHolder(watch);
    });
  }

  it('has one holder when server and monitor are killed at the same time', async () => {
    lab.host(old).monitor.kill('SIGKILL');
    const killedMs = lab.signalServer(old, 'SIGKILL');
    await watch.answeredElsewhere(old, killedMs);
    await lab.repair();
    await lab.settle();
    expectOneHolder(watch);
  });
});

describe('a virtual address that keepalived moves under a lease of several seconds', () => {
  let lab: Lab;
  let watch: AddressWatch;

  before(async () => {
    ({ lab } = await openKeepalivedLab(LONG_LEASE));
  });

  after(async () => {
    await watch?.stop();
    lab?.close();
  });

  it('stays while the monitor is killed and restarted', async () => {
    await lab.settle();
    watch = await watchLab(lab);
    const old = (await lab.master()).number;
    await watch.waitFor(old);
    await expectToOutliveMonitor(lab, watch, old);
  });

  it('stays while the monitor is restarted with SIGUSR2, as systemd does', async () => {
    await expectToOutliveMonitor(lab, watch, (await lab.master()).number, 'SIGUSR2');
  });
});

/** The note about keepalived that a host shows. */
async function noteOf(lab: Lab, number: number): Promise<string | undefined> {
  const { notes } = await documentOf(lab.host(number));
  return notes.find(({ text }) => text.includes('keepalived'))?.text;
}
