import { expect } from 'chai';
import type { VirtualAddressDocument, VirtualAddressesDocument } from '../../../src/api/virtual-addresses.js';
import {
  LONG_LEASE,
  expectOneHolder,
  expectToOutliveMonitor,
  switchOverFrom,
  watchLab,
} from '../../kit/lab/addresses/address-lab.js';
import type { Holding } from '../../kit/lab/watch/holdings.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { openKeepalivedLab, type KeepalivedLab } from '../../kit/lab/addresses/keepalived-lab.js';
import { getDocument } from '../../kit/lab/hosts/host-sockets.js';
import type { Lab } from '../../kit/lab/lab.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { LAB_GROUP } from '../../kit/lab/hosts/monitor-program.js';
import { documentOf } from '../../kit/lab/settling.js';
import type { AddressWatch } from '../../kit/lab/watch/watch.js';
import { SOON_MS } from '../../kit/soon.js';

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

  it('answers on the next host soon after the master process was killed', async () => {
    const killedMs = lab.signalServer(old, 'SIGKILL');
    const { atMs } = await watch.answeredElsewhere(old, killedMs);
    expect(atMs - killedMs).to.be.below(SOON_MS);
    await lab.repair();
    await lab.settle();
    await watch.waitFor((await lab.master()).number);
    expectOneHolder(watch);
  });

  it('is removed from a partitioned host before another host has it, and does not return with that host', async () => {
    const cutMs = lab.cut(between([old], lab.others(old)));
    const { atMs, host } = await watch.answeredElsewhere(old, cutMs);
    expect(atMs - cutMs).to.be.below(SOON_MS);
    lab.heal();
    await lab.settle();
    expect(watch.holders()).to.deep.equal([host]);
    expect((await lab.master()).number).to.equal(host);
    expectOneHolder(watch);
  });

  it('moves with a switchover', async () => {
    const askedMs = sharedNowMs();
    await switchOverFrom(lab, old);
    const { host, gapMs } = await watch.answeredElsewhere(old, askedMs);
    expect(gapMs).to.be.below(SOON_MS);
    await lab.settle();
    expect((await lab.master()).number).to.equal(host);
    expectOneHolder(watch);
  });

  it('stays when keepalived is killed, and a note says so until keepalived runs again', async () => {
    await site.kill(old);
    const note = (): Promise<string | undefined> => noteOf(lab, old);
    await lab.waitFor('a note', async () => ((await note()) === undefined ? 'there is none' : null));
    expect(await note()).to.include('keepalived is not running');
    expect(await reportOf(lab.host(old)))
      .to.include({ is_assigned: true })
      .and.to.have.property('problem')
      .that.is.a('string');
    expect(watch.holders()).to.deep.equal([old]);
    await site.start(old);
    await lab.waitFor('the note to go', async () => (await note()) ?? null);
    await watch.waitForAnswers(old);
    expect(await reportOf(lab.host(old))).to.include({ is_assigned: true, problem: null });
    expectOneHolder(watch);
  });

  it('stays with its master, which accepts writes again, when a switchover is requested while keepalived is dead', async () => {
    await site.kill(old);
    const askedMs = sharedNowMs();
    const answer = lab.host(old).ask('resp', 'SENTINEL', 'FAILOVER', LAB_GROUP).catch(String);
    const write = () => lab.host(old).ask('redis', 'SET', 'served', 'on').then(String, String);
    await lab.waitFor('the old master to be told to follow', async () => {
      const said = await write();
      return said === 'OK' ? 'it takes writes' : null;
    });
    await lab.waitFor('the old master to serve on', async () => {
      const said = await write();
      return said === 'OK' ? null : said;
    });
    // The switchover ends by its own timeout, not because the other monitors find the leader lost.
    expect(sharedNowMs() - askedMs).to.be.below(3500);
    await answer;
    expect(watch.holders()).to.deep.equal([old]);
    await site.start(old);
    await lab.settle();
    await watch.waitForAnswers(old);
    expectOneHolder(watch);
  });

  it('is removed when the lease expires, even if the monitor was killed, and comes back with the monitor', async () => {
    const killedMs = sharedNowMs();
    lab.host(old).monitor.kill('SIGKILL');
    await watch.waitFor(null, 3000);
    expect((lastOf(watch, old)?.toMs ?? 0) - killedMs).to.be.below(1000);
    await lab.repair();
    await lab.settle();
    await watch.waitFor((await lab.master()).number);
    expectOneHolder(watch);
  });

  it('is removed when the lease expires, even if the monitor hangs', async () => {
    const stoppedMs = sharedNowMs();
    lab.host(old).monitor.kill('SIGSTOP');
    await watch.waitFor(null, 3000);
    expect((lastOf(watch, old)?.toMs ?? 0) - stoppedMs).to.be.below(1000);
    lab.host(old).monitor.kill('SIGCONT');
    await lab.settle();
    await watch.waitFor((await lab.master()).number);
    expectOneHolder(watch);
  });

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

function lastOf(watch: AddressWatch, number: number): Holding | undefined {
  return watch.holdings().findLast(({ host }) => host === number);
}

/** The note about keepalived that a host shows. */
async function noteOf(lab: Lab, number: number): Promise<string | undefined> {
  const { notes } = await documentOf(lab.host(number));
  return notes.find(({ text }) => text.includes('keepalived'))?.text;
}

async function reportOf(host: LabHost): Promise<VirtualAddressDocument | undefined> {
  const path = `/api/v1/groups/${LAB_GROUP}/addresses`;
  const { addresses } = (await getDocument(host.socket('http'), path)) as VirtualAddressesDocument;
  return addresses[0];
}
