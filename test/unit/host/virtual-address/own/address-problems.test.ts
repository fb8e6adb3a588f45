import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import type { FakeLink } from './fake-link.js';
import { ADDRESS, FOREIGN_MAC, frameOf, moverWith } from './mover-bed.js';

/** Removes the address behind the mover's back, with this much of its lifetime left. */
async function takeAway(link: FakeLink, validSeconds = 3): Promise<void> {
  link.addresses.splice(1);
  link.change({ address: ADDRESS, prefix: 32, interfaceIndex: 7, validSeconds, isRemoved: true });
  await turn();
}

describe('a virtual address with a problem', () => {
  it('is reported if it is outside the subnets of its interface', async () => {
    const { mover, settled, warnings, link } = moverWith([{ address: '192.0.2.9', prefix: 32, interfaceName: 'eth0' }]);
    link.addresses.push({ address: 'fd00::5', prefix: 64, interfaceIndex: 7, validSeconds: null });
    await settled(mover.start());
    expect(warnings.join()).to.include(
      '192.0.2.9/32: it is outside the subnets of eth0 (10.0.0.5/24), so clients may be unable',
    );
    expect((await settled(mover.report()))[0]?.problem).to.include('outside the subnets');
  });

  it('is reported once while its interface is not working, whether or not this host holds the address', async () => {
    const { mover, settled, warnings, link, timers } = moverWith();
    await settled(mover.start());
    const state = link.state;
    link.state = state && { ...state, hasCarrier: false };
    for (let n = 0; n < 3; n++) {
      timers.advance(5000);
      await turn();
    }
    link.state = state;
    timers.advance(5000);
    await turn();
    expect(warnings).to.deep.equal([
      `${ADDRESS}/32: the interface eth0 has no carrier: check its cable or switch`,
      null,
    ]);
  });

  it('is reported immediately if its interface fails while this host holds it', async () => {
    const { claim, warnings, link } = moverWith();
    await claim(3900);
    link.state = link.state && { ...link.state, isUp: false };
    await claim(4900);
    await turn();
    expect(warnings.join()).to.include('the interface eth0 is down');
  });

  it('is removed if it is added externally with the wrong prefix, and gets a lifetime if it is added without one', async () => {
    const { claim, link, here, findings } = moverWith();
    await claim(3900);
    const lasting = { address: ADDRESS, interfaceIndex: 7, validSeconds: null, isRemoved: false };
    for (const prefix of [24, 32]) {
      link.addresses.splice(0, link.addresses.length, ...link.addresses.filter((each) => each.prefix !== prefix));
      link.addresses.push({ ...lasting, prefix });
      link.change({ ...lasting, prefix });
      await turn();
    }
    expect(here()).to.deep.equal([{ address: ADDRESS, prefix: 32, interfaceIndex: 7, validSeconds: 3 }]);
    expect(findings).to.have.length(1);
    expect(findings[0])
      .to.include('repaired')
      .and.include('10.0.0.100/24')
      .and.include('remove it from the network configuration');
  });

  it('is re-added and announced if it is removed externally, with one report', async () => {
    const { claim, release, link, here, findings, announced, timers } = moverWith();
    await claim(3900);
    const before = announced();
    for (let n = 0; n < 2; n++) await takeAway(link);
    expect(here()).to.have.length(1);
    expect(announced()).to.equal(before + 4);
    expect(findings).to.have.length(1);
    expect(findings[0]).to.include('was removed from this host by another program');
    timers.advance(4000);
    await takeAway(link);
    expect(here()).to.deep.equal([]);
    await claim(9000);
    await release();
    await takeAway(link);
    expect(here()).to.deep.equal([]);
  });

  it('is added again without a report if the kernel has removed it too early', async () => {
    const { claim, link, here, findings } = moverWith();
    await claim(3900);
    await takeAway(link, 0);
    expect([here().length, findings]).to.deep.equal([1, []]);
  });

  it('is added again without a report if the watchdog has removed it before a late renewal', async () => {
    const { claim, link, here, findings, timers } = moverWith();
    await claim(3900);
    timers.advance(3950);
    await claim(9000);
    await takeAway(link, 1);
    expect([here().length, findings]).to.deep.equal([1, []]);
  });

  it('is reported for a minute if another machine announces it', async () => {
    const { claim, link, mover, settled, timers } = moverWith();
    await claim(3900);
    link.hear(frameOf(FOREIGN_MAC));
    await turn();
    expect((await settled(mover.report()))[0]?.problem).to.include(
      'it is claimed by another machine (02:00:00:00:00:09)',
    );
    timers.advance(61_000);
    expect((await settled(mover.report()))[0]?.problem).to.equal(null);
  });

  it("is not reported if a monitor that was stopped beyond its claim reads the successor's announcement", async () => {
    const { claim, link, mover, settled, timers, findings } = moverWith();
    await claim(3900);
    timers.advance(4000);
    link.hear(frameOf(FOREIGN_MAC));
    await turn();
    expect([(await settled(mover.report()))[0]?.problem, findings]).to.deep.equal([null, []]);
  });

  it('is announced again when its interface regains carrier', async () => {
    const { claim, link, timers, announced } = moverWith();
    await claim(3900);
    timers.advance(20_000);
    const state = link.state;
    link.state = state && { ...state, hasCarrier: false };
    await claim(30_000);
    const before = announced();
    link.state = state;
    await claim(40_000);
    expect(announced()).to.equal(before + 2);
    await claim(50_000);
    expect(announced()).to.equal(before + 2);
  });

  it('is removed at startup if the system configured it without a lifetime, and is otherwise kept', async () => {
    const { mover, settled, link, findings, here } = moverWith();
    link.addresses.push({ address: ADDRESS, prefix: 32, interfaceIndex: 7, validSeconds: 3 });
    await settled(mover.start());
    expect([here().length, findings]).to.deep.equal([1, []]);
    link.addresses.push({ address: ADDRESS, prefix: 24, interfaceIndex: 7, validSeconds: null });
    await settled(mover.start());
    expect(here().map(({ validSeconds }) => validSeconds)).to.deep.equal([3]);
    expect(findings.join()).to.include('repaired').and.include('remove it from the network configuration');
  });
});
