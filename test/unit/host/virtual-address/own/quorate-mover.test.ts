import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import { readArp } from '../../../../../src/host/virtual-address/own/arp.js';
import { bytesOf } from '../../../../../src/platform/endpoint/ip-bytes.js';
import { OWN_MAC } from './fake-link.js';
import { ADDRESS, FOREIGN_MAC, frameOf, moverWith } from './mover-bed.js';

describe('a virtual address that Quorate moves itself', () => {
  it('gets the remaining whole seconds as its lifetime, and is announced', async () => {
    const { claim, here, announced } = moverWith();
    expect(await claim(3900)).to.deep.equal({ isDone: true });
    expect(here()).to.deep.equal([{ address: ADDRESS, prefix: 32, interfaceIndex: 7, validSeconds: 3 }]);
    expect(announced()).to.equal(2);
  });

  it('gets a lifetime of at least a second, and the watchdog removes it at the exact time', async () => {
    const { claim, here, link, timers } = moverWith();
    await claim(700);
    expect(here()[0]?.validSeconds).to.equal(1);
    expect(link.armed?.copies).to.deep.equal([{ address: ADDRESS, prefix: 32, interfaceIndex: 7 }]);
    expect(timers.nowMs() + (link.armed?.afterMs ?? 0)).to.equal(740);
  });

  it('gets the lifetime of a longer lease that comes during a renewal', async () => {
    const { claim, mover, here } = moverWith();
    await claim(3900);
    await Promise.all([mover.claim(4900, 500), mover.claim(42_900, 500)]);
    expect(here()[0]?.validSeconds).to.equal(42);
  });

  it('is not added after the lease has expired', async () => {
    const { claim, timers, here } = moverWith();
    timers.advance(1000);
    expect(await claim(1000)).to.deep.equal({ isDone: false, reason: 'the lease has expired' });
    expect(here()).to.deep.equal([]);
  });

  it('is extended without another probe or announcement', async () => {
    const { claim, here, link, announced } = moverWith();
    await claim(3900);
    const frames = link.frames.length;
    await claim(6000);
    expect(here()[0]?.validSeconds).to.equal(5);
    expect([link.frames.length, announced()]).to.deep.equal([frames, 2]);
    expect(link.asked).to.deep.equal([`add ${ADDRESS}/32 3s`, `add ${ADDRESS}/32 5s`]);
  });

  it('is announced repeatedly, but not after its lifetime or the lease has ended', async () => {
    // The lifetimes are 2 s and 1 s. The fifth announcement is due after 2.5 s, and the third after 0.3 s.
    for (const [untilMs, frames] of [
      [2900, 8],
      [300, 4],
    ] as const) {
      const { claim, timers, announced } = moverWith();
      await claim(untilMs);
      timers.advance(100_000);
      expect(announced()).to.equal(frames);
    }
  });

  it('is released in order: its route, its connections, then every copy; after that the watchdog is disarmed', async () => {
    const { claim, release, here, link } = moverWith();
    await claim(3900);
    link.addresses.push({ address: ADDRESS, prefix: 24, interfaceIndex: 1, validSeconds: null });
    link.asked.length = 0;
    expect(await release()).to.deep.equal({ isDone: true });
    const close = `close ${ADDRESS}`;
    const removals = [`remove ${ADDRESS}/32`, `remove ${ADDRESS}/24`];
    expect(link.asked).to.deep.equal([close, close, `reset ${ADDRESS}`, ...removals]);
    expect(here()).to.deep.equal([]);
    expect(link.armed?.copies).to.deep.equal([]);
  });

  it('is added again if an earlier release was interrupted', async () => {
    const { claim, release, link } = moverWith();
    await claim(3900);
    link.refusal = 'no permission';
    await release();
    link.refusal = null;
    link.asked.length = 0;
    expect(await claim(3900)).to.deep.equal({ isDone: true });
    expect(link.asked).to.deep.equal([`remove ${ADDRESS}/32`, `add ${ADDRESS}/32 3s`]);
  });

  it('is announced to the gateway three times, at the MAC address of the gateway if that is known', async () => {
    const { claim, link, timers } = moverWith();
    link.gateway = '10.0.0.1';
    await claim(60_000);
    link.neighbours.push({ address: '10.0.0.1', mac: '02:00:00:00:00:01' });
    for (let ms = 0; ms < 30_000; ms += 100) {
      timers.advance(100);
      await turn();
    }
    const questions = link.frames.filter((frame) => readArp(frame)?.targetIp.equals(bytesOf('10.0.0.1')));
    expect(questions.map((frame) => frame.toString('hex', 0, 6))).to.deep.equal([
      'ffffffffffff',
      '020000000001',
      '020000000001',
    ]);
    expect(readArp(questions[0] ?? Buffer.alloc(0))).to.deep.include({
      senderIp: bytesOf(ADDRESS),
      senderMac: OWN_MAC,
    });
  });

  it('is not announced to a gateway after it was released', async () => {
    const { claim, mover, link, announced } = moverWith();
    link.gateway = '10.0.0.1';
    let answer: () => void = () => undefined;
    const asked = new Promise<void>((resolve) => (answer = resolve));
    const route = link.kernel.route.bind(link.kernel);
    link.kernel.route = (...args) => asked.then(() => route(...args));
    await claim(60_000);
    await mover.release(1000);
    const before = announced();
    answer();
    await turn();
    expect(announced()).to.equal(before);
  });

  it('is left to the watchdog if it cannot be removed', async () => {
    const { claim, release, link } = moverWith();
    await claim(3900);
    link.refusal = 'no permission';
    expect(await release()).to.deep.equal({ isDone: false, reason: `${ADDRESS}/32: no permission` });
    expect(link.armed?.copies).to.have.length(1);
  });

  it('counts as released without a reply from the kernel only if it cannot be present', async () => {
    for (const isWithout of [true, false]) {
      const { release, link } = moverWith();
      link.isSilent = true;
      link.isWithout = () => isWithout;
      expect((await release()).isDone).to.equal(isWithout);
    }
  });

  it('is not added by a claim if a release came after it', async () => {
    const { mover, settled, here, link } = moverWith();
    const claiming = mover.claim(3900, 1000);
    const releasing = mover.release(1000);
    expect(await settled(releasing)).to.deep.equal({ isDone: true });
    expect(await settled(claiming)).to.have.property('isDone', false);
    expect(here()).to.deep.equal([]);
    expect(link.asked).to.deep.equal([`reset ${ADDRESS}`]);
  });

  it('is taken over from an earlier run without a probe', async () => {
    const { claim, link, announced } = moverWith();
    link.addresses.push({ address: ADDRESS, prefix: 32, interfaceIndex: 7, validSeconds: 2 });
    await claim(3900);
    expect(link.frames).to.have.length(announced());
  });

  it('is replaced if an earlier run has added it with another prefix', async () => {
    const { claim, link, here } = moverWith();
    link.addresses.push({ address: ADDRESS, prefix: 24, interfaceIndex: 7, validSeconds: 2 });
    await claim(3900);
    expect(here().map(({ prefix }) => prefix)).to.deep.equal([32]);
  });

  it("is not taken from an unknown machine, and the reason gives that machine's MAC address", async () => {
    const { claimAgainst, here } = moverWith();
    const result = await claimAgainst(frameOf(FOREIGN_MAC));
    expect(result).to.have.property('reason').that.includes('02:00:00:00:00:09');
    expect(here()).to.deep.equal([]);
  });

  it('is taken from an unknown machine if the operator allows it, and announced again', async () => {
    const { claimAgainst, link, announced, findings } = moverWith(undefined, { overridesConflicts: true });
    expect(await claimAgainst(frameOf(FOREIGN_MAC))).to.deep.equal({ isDone: true });
    const before = announced();
    link.hear(frameOf(FOREIGN_MAC));
    await turn();
    expect(announced()).to.equal(before + 2);
    expect(findings.join())
      .to.include('another machine (02:00:00:00:00:09)')
      .and.include('this host announced it again');
  });

  it('is taken from a host of the group, because the majority has decided', async () => {
    const { claimAgainst, link, here } = moverWith();
    link.neighbours.push({ address: '10.0.0.6', mac: '02:00:00:00:00:09' });
    expect(await claimAgainst(frameOf(FOREIGN_MAC))).to.deep.equal({ isDone: true });
    expect(here()).to.have.length(1);
  });

  it('is reported with its holder, even if a busy host reads the reply late', async () => {
    const { mover, settled, link, timers } = moverWith();
    timers.after(100, () => link.hear(frameOf(FOREIGN_MAC)));
    expect((await settled(mover.report()))[0]?.seenAt).to.equal('02:00:00:00:00:09');
  });

  it('is reported at most once every ten seconds if another machine announces it, and is re-announced if that is a group member', async () => {
    for (const [host, more] of [
      ['10.0.0.6', 2],
      ['10.0.0.77', 0],
    ] as const) {
      const { claim, link, findings, announced } = moverWith();
      await claim(3900);
      const before = announced();
      link.neighbours.push({ address: host, mac: '02:00:00:00:00:09' });
      for (let n = 0; n < 3; n++) link.hear(frameOf(FOREIGN_MAC));
      link.hear(frameOf(OWN_MAC));
      await turn();
      expect(findings).to.have.length(1);
      expect(findings[0]).to.include('conflict').and.include('02:00:00:00:00:09');
      expect(announced() - before).to.equal(more);
    }
  });

  for (const [what, state, reason] of [
    ['missing', null, 'there is no interface eth0'],
    ['down', { index: 7, mac: OWN_MAC, isUp: false, hasCarrier: false }, 'is down: ip link set eth0 up'],
    ['without a carrier', { index: 7, mac: OWN_MAC, isUp: true, hasCarrier: false }, 'has no carrier'],
  ] as const) {
    it(`is not claimed on an interface that is ${what}`, async () => {
      const { claim, link, mover, settled } = moverWith();
      link.state = state;
      expect(await claim(3900))
        .to.have.property('reason')
        .that.includes(reason);
      expect((await settled(mover.report()))[0]?.problem).to.include(reason);
    });
  }

  it('is held and renewed although another address of the group cannot be added', async () => {
    const two = [ADDRESS, '10.0.0.101'].map((address) => ({ address, prefix: 32, interfaceName: 'eth0' }));
    const { claimAgainst, claim, mover, link, here } = moverWith(two);
    const result = await claimAgainst(frameOf(FOREIGN_MAC, '10.0.0.101'));
    expect(result)
      .to.have.property('reason')
      .that.matches(/^10\.0\.0\.101\/32: in use by another machine/);
    expect(link.armed?.copies).to.have.length(1);
    await Promise.all([mover.claim(4900, 500), claim(42_900)]);
    expect(here().map(({ validSeconds }) => validSeconds)).to.deep.equal([42]);
  });

  it('is not claimed if frames cannot be sent, but is kept if it is already there', async () => {
    const { claim, link, here } = moverWith();
    link.silence = 'no frames: Operation not permitted';
    expect(await claim(3900))
      .to.have.property('reason')
      .that.includes('is missing the capability CAP_NET_RAW');
    expect(here()).to.deep.equal([]);
    link.addresses.push({ address: ADDRESS, prefix: 32, interfaceIndex: 7, validSeconds: 3 });
    expect(await claim(3900)).to.deep.equal({ isDone: true });
  });

  it('is removed when the mover is closed', async () => {
    const { claim, mover, settled, here } = moverWith();
    await claim(3900);
    await settled(mover.close());
    expect(here()).to.deep.equal([]);
  });
});
