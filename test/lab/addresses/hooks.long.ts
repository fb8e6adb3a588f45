import { expect } from 'chai';
import { AddressCloud, cloudProgram } from '../../kit/lab/addresses/address-cloud.js';
import { addressesOf, expectOneHolder, switchOverFrom, useAddressLab } from '../../kit/lab/addresses/address-lab.js';
import { between } from '../../kit/lab/hosts/cut.js';
import type { Lab } from '../../kit/lab/lab.js';
import { succeedOn, tsOn } from '../../kit/lab/hosts/ts-command.js';
import { documentOf } from '../../kit/lab/settling.js';
import { VIRTUAL_ADDRESS, type AddressWatch } from '../../kit/lab/watch/watch.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a virtual address that is moved by the commands of a cloud', () => {
  let lab: Lab;
  let cloud: AddressCloud;
  let watch: AddressWatch;
  let old: number;

  afterEach(() => cloud?.repair());
  useAddressLab(cloudProgram(), [VIRTUAL_ADDRESS], (...given) => {
    [lab, watch, old] = given;
    cloud = new AddressCloud(lab);
  });

  /** Waits until another host has the master and accepts writes. Returns the number of that host. */
  const successor = async (): Promise<number> => {
    let found = 0;
    await lab.waitFor('another master that takes writes', async () => {
      const [asked = 0] = lab.others(old);
      const { master } = await documentOf(lab.host(asked));
      found = lab.hosts.find(({ address }) => address === master)?.number ?? 0;
      if (found === old || found === 0) return `the master is ${master}`;
      const refusal = await lab.host(found).ask('redis', 'SET', 'successor', 'here').catch(String);
      return refusal === 'OK' ? null : String(refusal);
    });
    return found;
  };
  const expectAt = async (host: number) => {
    await watch.waitForAnswers(host);
    // The host has the address a moment before the cloud records that host as the owner.
    const missing = () => (cloud.owner() === host ? null : `it says host ${cloud.owner()}`);
    await lab.waitFor(`the cloud to name host ${host}`, missing);
    expectOneHolder(watch);
  };
  const noteOf = (host: number, words: string) =>
    lab.waitFor(`a note "${words}"`, async () => {
      const notes = (await documentOf(lab.host(host))).notes.map(({ text }) => text);
      return notes.some((note) => note.includes(words)) ? null : notes.join(' ');
    });

  it('moves to the next host when the master process is killed', async () => {
    await watch.answeredElsewhere(old, lab.signalServer(old, 'SIGKILL'));
    await expectAt(await successor());
  });

  it('is released by the old host before the new one claims it in a switchover', async () => {
    const before = cloud.calls().length;
    await switchOverFrom(lab, old);
    const next = await successor();
    await expectAt(next);
    expect(cloud.calls().slice(before, before + 2)).to.deep.equal([
      { host: old, verb: 'release' },
      { host: next, verb: 'claim' },
    ]);
  });

  it('is taken from a host that is partitioned from all others and from the cloud', async () => {
    cloud.isolate(old);
    lab.cut(between([old], lab.others(old)));
    const next = await successor();
    await expectAt(next);
    cloud.repair();
    lab.heal();
    await lab.settle();
    await expectAt(next);
  });

  it('is taken from a host on which server and monitor were killed', async () => {
    lab.host(old).monitor.kill('SIGKILL');
    lab.signalServer(old, 'SIGKILL');
    await expectAt(await successor());
  });

  it('is released when the monitor gets SIGTERM', async () => {
    lab.host(old).monitor.kill('SIGTERM');
    await lab.host(old).monitor.ended();
    await watch.waitFor(null);
    expect(cloud.owner()).to.equal(null);
    await lab.repair();
    await lab.settle();
    // A monitor that returns late has lost the master.
    await expectAt((await lab.master()).number);
  });

  it('is claimed repeatedly while the claim fails; a note has the reason, and the new master accepts writes', async () => {
    for (const host of [1, 2, 3]) if (host !== old) cloud.let('claim', host, 'fails');
    lab.signalServer(old, 'SIGKILL');
    const next = await successor();
    await noteOf(next, 'claim is refused: over the quota');
    expect(cloud.owner()).to.not.equal(next);
    expect((await addressesOf(lab.host(next))).addresses[0]).to.include({ is_assigned: false });
    cloud.repair();
    await expectAt(next);
    await lab.repair();
    await lab.settle();
  });

  it('moves even if its release fails; the old host reports the reason until the release succeeds', async () => {
    cloud.let('release', old, 'fails');
    await switchOverFrom(lab, old);
    await expectAt(await successor());
    const report = async () => (await addressesOf(lab.host(old))).addresses[0];
    const address = await report();
    expect(address).to.include({ is_assigned: false });
    expect(address?.problem).to.include('release is refused: over the quota');
    cloud.repair();
    await lab.waitFor('the release to succeed', async () => (await report())?.problem ?? null);
  });

  it('does not delay a failover when its claim hangs', async () => {
    for (const host of [1, 2, 3]) if (host !== old) cloud.let('claim', host, 'hangs');
    lab.signalServer(old, 'SIGKILL');
    const next = await successor();
    await waitFor('a hook that has outlasted the change of master', () => cloud.isClaimHanging());
    cloud.repair();
    // The claim that hangs is cancelled when the host may no longer have the address.
    await lab.repair();
    await lab.settle();
    await switchOverFrom(lab, next);
    await lab.settle();
    await expectAt((await lab.master()).number);
  });

  it('rolls a switchover back when its release hangs, unless switchover_timeout outlasts the lease', async () => {
    const host = lab.host(old);
    cloud.let('release', old, 'hangs');
    expect((await tsOn(host, 'switchover')).stderr).to.include('a virtual address could not be released');
    await lab.settle();
    await expectAt(old);
    await succeedOn(host, 'config', 'set', 'switchover_timeout', '8s');
    await succeedOn(host, 'switchover');
    await expectAt(await successor());
  });
});
