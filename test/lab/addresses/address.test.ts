import { expect } from 'chai';
import {
  addressesOf,
  LONG_LEASE,
  BOTH_ADDRESSES,
  addressProgram,
  bothFamiliesProgram,
  expectOneHolder,
  expectToOutliveMonitor,
  masterWithAddress,
  switchOverFrom,
  watchLab,
  useAddressLab,
} from '../../kit/lab/addresses/address-lab.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { isAnnouncement, isClaim, wrongFrames } from '../../kit/lab/watch/frames.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import type { Lab } from '../../kit/lab/lab.js';
import { MoverClient } from '../../kit/lab/addresses/mover-client.js';
import { openLab } from '../../kit/lab/open-lab.js';
import { VIRTUAL_ADDRESS, type AddressWatch } from '../../kit/lab/watch/watch.js';

describe('an IPv4 and an IPv6 virtual address', () => {
  let lab: Lab;
  let watch: AddressWatch;
  let old: number;

  useAddressLab(bothFamiliesProgram(), BOTH_ADDRESSES, (...given) => ([lab, watch, old] = given));

  it('answer on the next host after the master process was killed', async () => {
    await watch.allAnsweredElsewhere(old, lab.signalServer(old, 'SIGKILL'));
    await masterWithAddress(lab, watch);
    expectOneHolder(watch);
  });

  it('are reported in the same way by every host', async () => {
    const documents = await Promise.all(lab.hosts.map(addressesOf));
    for (const [place, address] of ['10.77.0.100/32', 'fd77::100/128'].entries()) {
      const said = documents.map(({ addresses }) => addresses[place]);
      expect(said.map((each) => each?.is_assigned)).to.deep.equal(lab.hosts.map(({ number }) => number === old));
      const holder = said[old - 1];
      expect(holder).to.include({ address, problem: null });
      // Under load, the lease grows to about twice its length.
      expect(holder?.lifetime_seconds).to.be.within(1, 10);
      for (const each of said)
        expect(each?.mac_address)
          .to.equal(holder?.mac_address)
          .and.match(/^[0-9a-f:]{17}$/);
    }
    expect(new Set(documents.map(({ local_monitor }) => local_monitor)).size).to.equal(1);
  });

  it('are removed from a partitioned host before another host has them', async () => {
    await watch.allAnsweredElsewhere(old, lab.cut(between([old], lab.others(old))));
    lab.heal();
    await lab.settle();
    expectOneHolder(watch);
  });

  it('are announced by the new host in every kind of frame after a switchover @long', async () => {
    const askedMs = await switchOverFrom(lab, old);
    await watch.allAnsweredElsewhere(old, askedMs);
    const said = () => watch.frames().filter(({ atMs, host, form }) => atMs > askedMs && host !== old && isClaim(form));
    const forms = ['announce-request', 'announce-reply', 'announce-na'] as const;
    await lab.waitFor('each form twice', () => {
      const counts = forms.map((wanted) => said().filter(({ form }) => form === wanted).length);
      return counts.every((count) => count >= 2) ? null : counts.join();
    });
    for (const address of BOTH_ADDRESSES)
      expect(
        said().some((frame) => frame.address === address && isAnnouncement(frame.form)),
        address,
      ).to.equal(true);
    expectOneHolder(watch);
  });

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    it(`expire when the local monitor gets ${signal}, and come back with it @long`, async () => {
      lab.host(old).monitor.kill(signal);
      await watch.waitFor(null);
      await lab.repair();
      await lab.settle();
      await masterWithAddress(lab, watch);
      expectOneHolder(watch);
    });
  }

  it('have one holder when server and monitor are killed at the same time @long', async () => {
    lab.host(old).monitor.kill('SIGKILL');
    const killedMs = lab.signalServer(old, 'SIGKILL');
    await watch.allAnsweredElsewhere(old, killedMs);
    await lab.repair();
    await lab.settle();
    expectOneHolder(watch);
  });

  // The last test, because the table shows the conflict for a while, and other tests wait until the group is healthy.
  it('are announced again when another host announces them without having them @long', async () => {
    const other = lab.others(old)[0] ?? 0;
    const intruder = await MoverClient.start(lab.network, other, []);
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

describe('a virtual address under a lease of several seconds @long', () => {
  let lab: Lab;
  let watch: AddressWatch;
  let old: number;

  before(async () => {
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

  it('is removed before the monitor exits on SIGTERM', async () => {
    lab.host(old).monitor.kill('SIGTERM');
    await lab.host(old).monitor.ended();
    expect(runTool('ip', ['-n', lab.network.name(old), 'address'])).not.to.include(VIRTUAL_ADDRESS);
    expectOneHolder(watch);
  });
});
