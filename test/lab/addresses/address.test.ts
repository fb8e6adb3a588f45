import { expect } from 'chai';
import type { VirtualAddressesDocument } from '../../../src/api/virtual-addresses.js';
import {
  LONG_LEASE,
  BOTH_ADDRESSES,
  addressProgram,
  bothFamiliesProgram,
  expectOneHolder,
  expectToOutliveMonitor,
  masterWithAddress,
  switchOverFrom,
  watchLab,
} from '../../kit/lab/addresses/address-lab.js';
import { isAnnouncement, isClaim, wrongFrames } from '../../kit/lab/watch/frames.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { getDocument } from '../../kit/lab/hosts/host-sockets.js';
import type { Lab } from '../../kit/lab/lab.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { LAB_GROUP } from '../../kit/lab/hosts/monitor-program.js';
import { MoverClient } from '../../kit/lab/addresses/mover-client.js';
import { openLab } from '../../kit/lab/open-lab.js';
import { requireLab } from '../../kit/lab/hosts/permission.js';
import type { AddressWatch } from '../../kit/lab/watch/watch.js';
import { SOON_MS } from '../../kit/soon.js';

describe('an IPv4 and an IPv6 virtual address', () => {
  let lab: Lab;
  let watch: AddressWatch;
  let old: number;

  before(async function () {
    requireLab(this);
    lab = await openLab({ program: bothFamiliesProgram() });
  });

  beforeEach(async () => {
    await lab.settle();
    watch = await watchLab(lab, BOTH_ADDRESSES);
    old = await masterWithAddress(lab, watch);
  });

  afterEach(async () => {
    await watch?.stop();
    await lab.restore();
  });

  after(() => lab?.close());

  const movedMs = async (from: number, sinceMs: number) => {
    const answers = await watch.allAnsweredElsewhere(from, sinceMs);
    return Math.max(...answers.map(({ atMs }) => atMs)) - sinceMs;
  };

  it('answer on the next host soon after the master process was killed', async () => {
    expect(await movedMs(old, lab.signalServer(old, 'SIGKILL'))).to.be.below(SOON_MS);
    await masterWithAddress(lab, watch);
    expectOneHolder(watch);
  });

  it('are reported in the same way by every host', async () => {
    const documents = await Promise.all(lab.hosts.map(addressesOf));
    for (const [place, address] of ['10.77.0.100/32', 'fd77::100/128'].entries()) {
      const said = documents.map(({ addresses }) => addresses[place]);
      expect(said.map((each) => each?.is_assigned)).to.deep.equal(lab.hosts.map(({ number }) => number === old));
      const holder = said[old - 1];
      expect(holder).to.include({ address, problem: null, lifetime_seconds: 1 });
      for (const each of said)
        expect(each?.mac_address)
          .to.equal(holder?.mac_address)
          .and.match(/^[0-9a-f:]{17}$/);
    }
    expect(new Set(documents.map(({ local_monitor }) => local_monitor)).size).to.equal(1);
  });

  it('are removed from a partitioned host before another host has them', async () => {
    expect(await movedMs(old, lab.cut(between([old], lab.others(old))))).to.be.below(SOON_MS);
    lab.heal();
    await lab.settle();
    expectOneHolder(watch);
  });

  it('move with switchovers, with a short gap', async () => {
    const gapsMs: number[] = [];
    for (let n = 0; n < 3; n++) {
      const from = await masterWithAddress(lab, watch);
      const askedMs = await switchOverFrom(lab, from);
      const answers = await watch.allAnsweredElsewhere(from, askedMs);
      gapsMs.push(Math.max(...answers.map(({ gapMs }) => gapMs)));
      await lab.settle();
    }
    expectOneHolder(watch);
    expect(Math.min(...gapsMs), gapsMs.join()).to.be.below(SOON_MS);
  });

  it('are announced by the new host in every kind of frame, as soon as it answers for them', async () => {
    const askedMs = await switchOverFrom(lab, old);
    await watch.allAnsweredElsewhere(old, askedMs);
    const said = () => watch.frames().filter(({ atMs, host, form }) => atMs > askedMs && host !== old && isClaim(form));
    const forms = ['announce-request', 'announce-reply', 'announce-na'] as const;
    await lab.waitFor('each form twice', () => {
      const counts = forms.map((wanted) => said().filter(({ form }) => form === wanted).length);
      return counts.every((count) => count >= 2) ? null : counts.join();
    });
    for (const address of BOTH_ADDRESSES) {
      const frames = said().filter((frame) => frame.address === address);
      const first = frames.find(({ form }) => isAnnouncement(form));
      expect((first?.atMs ?? Number.NaN) - (frames[0]?.atMs ?? 0)).to.be.below(500);
    }
    expectOneHolder(watch);
  });

  it('expire when the local monitor is killed, and come back with it', async () => {
    lab.host(old).monitor.kill('SIGKILL');
    await watch.waitFor(null, 3000);
    await lab.repair();
    await lab.settle();
    await masterWithAddress(lab, watch);
    expectOneHolder(watch);
  });

  it('expire when the local monitor hangs', async () => {
    lab.host(old).monitor.kill('SIGSTOP');
    await watch.waitFor(null, 3000);
    lab.host(old).monitor.kill('SIGCONT');
    await masterWithAddress(lab, watch);
    expectOneHolder(watch);
  });

  it('have one holder when server and monitor are killed at the same time', async () => {
    lab.host(old).monitor.kill('SIGKILL');
    const killedMs = lab.signalServer(old, 'SIGKILL');
    await watch.allAnsweredElsewhere(old, killedMs);
    await lab.repair();
    await lab.settle();
    expectOneHolder(watch);
  });

  // The last test, because the table shows the conflict for a while, and other tests wait until the group is healthy.
  it('are announced again when another host announces them without having them', async () => {
    const other = lab.others(old)[0] ?? 0;
    const intruder = await MoverClient.start(lab.network, other, { addresses: [], hosts: [] });
    const sinceMs = sharedNowMs();
    for (const address of BOTH_ADDRESSES) await intruder.ask({ do: 'announce', address });
    intruder.kill('SIGKILL');
    const forms = ['announce-request', 'announce-reply', 'announce-na'];
    await lab.waitFor('the holder to announce them again', () => {
      const frames = watch.frames().filter((frame) => frame.atMs > sinceMs && frame.host === old);
      const missing = forms.filter((form) => !frames.some((frame) => frame.form === form));
      return missing.length === 0 ? null : `there is no ${missing.join()}`;
    });
    const wrong = wrongFrames(watch.frames(), watch.holdings());
    expect(wrong.map(({ host, form }) => [host, form])).to.deep.equal(forms.map((form) => [other, form]));
  });
});

describe('a virtual address under a lease of several seconds', () => {
  let lab: Lab;
  let watch: AddressWatch;
  let old: number;

  before(async function () {
    requireLab(this);
    lab = await openLab({ program: addressProgram(LONG_LEASE) });
    await lab.settle();
    watch = await watchLab(lab);
    old = await masterWithAddress(lab, watch);
  });

  after(async () => {
    await watch?.stop();
    lab?.close();
  });

  it('stays while the monitor is killed and restarted', async () => {
    await expectToOutliveMonitor(lab, watch, old);
  });

  it('stays while the monitor is restarted with SIGUSR2, as systemd does', async () => {
    await expectToOutliveMonitor(lab, watch, old, 'SIGUSR2');
  });

  it('is removed immediately when the monitor gets SIGTERM', async () => {
    const stoppedMs = sharedNowMs();
    lab.host(old).monitor.kill('SIGTERM');
    await watch.waitFor(null, 2000);
    const last = watch.holdings().findLast(({ host }) => host === old);
    expect((last?.toMs ?? 0) - stoppedMs).to.be.below(900);
    expectOneHolder(watch);
  });
});

async function addressesOf(host: LabHost): Promise<VirtualAddressesDocument> {
  return (await getDocument(host.socket('http'), `/api/v1/groups/${LAB_GROUP}/addresses`)) as VirtualAddressesDocument;
}
