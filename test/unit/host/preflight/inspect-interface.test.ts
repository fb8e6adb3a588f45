import { networkInterfaces } from 'node:os';
import { expect } from 'chai';
import { announcementsOf, probeOf } from '../../../../src/host/virtual-address/own/frames.js';
import { inspectInterface } from '../../../../src/host/preflight/system-host.js';
import { OWN_MAC, fakeLink, type FakeLink } from '../virtual-address/own/fake-link.js';

const MAC = Buffer.from('020000000066', 'hex');
/** Time advances as soon as the code waits. */
const timers = {
  nowMs: () => 0,
  after: (_ms: number, run: () => void) => {
    const handle = setImmediate(run);
    return () => clearImmediate(handle);
  },
};

function inspect(link: FakeLink, addresses: readonly string[] = ['10.0.0.100']) {
  return inspectInterface({ interfaceName: 'eth0', addresses, timers, open: () => link });
}

/** A machine with this MAC address responds to every probe. */
function answering(link: FakeLink, mac: Buffer, address = '10.0.0.100'): FakeLink {
  link.sendFrame = (frame) => {
    for (const answer of announcementsOf(address, mac)) link.hear(answer);
    return link.frames.push(frame) > 0;
  };
  return link;
}

describe('the inspection of an interface', () => {
  it('probes every address, and lists each MAC address that responds once', async () => {
    const link = answering(fakeLink('eth0'), MAC);
    const view = await inspect(link, ['10.0.0.100', 'fd00::100']);
    expect(view.state).to.equal('up');
    expect([...(view.macs ?? [])]).to.deep.equal([['10.0.0.100', ['02:00:00:00:00:66']]]);
    expect(link.frames.slice(0, 2)).to.deep.equal([probeOf('10.0.0.100', OWN_MAC), probeOf('fd00::100', OWN_MAC)]);
  });

  it('ignores replies from this host', async () => {
    const own = Object.values(networkInterfaces()).flatMap((each) => each ?? [])[0]?.mac ?? '';
    const link = answering(fakeLink('eth0'), Buffer.from(own.replaceAll(':', ''), 'hex'));
    expect((await inspect(link)).macs).to.deep.equal(new Map());
  });

  it('lists the addresses of the host, and those of this interface', async () => {
    const link = fakeLink('eth0');
    link.addresses.push({ address: '10.9.0.5', prefix: 24, interfaceIndex: 8, validSeconds: null });
    const view = await inspect(link);
    expect(view.all?.map(({ address }) => address)).to.deep.equal(['10.0.0.5', '10.9.0.5']);
    expect(view.own.map(({ address }) => address)).to.deep.equal(['10.0.0.5']);
  });

  for (const [state, change] of [
    ['missing', null],
    ['down', { isUp: false, hasCarrier: false }],
    ['no carrier', { isUp: true, hasCarrier: false }],
  ] as const) {
    it(`sends nothing on an interface with the state "${state}"`, async () => {
      const link = fakeLink('eth0');
      link.state = change === null ? null : { index: 7, mac: OWN_MAC, ...change };
      expect(await inspect(link)).to.include({ state, macs: null });
      expect(link.frames).to.deep.equal([]);
    });
  }

  it('sends nothing without the required capability, and does not report that as silence', async () => {
    const link = fakeLink('eth0');
    link.problem = () => 'no frames: Operation not permitted';
    expect(await inspect(link)).to.include({ state: 'up', macs: null });
    expect(link.frames).to.deep.equal([]);
  });

  it('reports that the kernel does not respond', async () => {
    const link = fakeLink('eth0');
    link.isSilent = true;
    expect(await inspect(link)).to.deep.equal({ state: 'up', all: null, own: [], macs: null });
  });

  it('always closes the link', async () => {
    let closed = 0;
    for (const state of [fakeLink('eth0').state, null]) {
      const link = fakeLink('eth0');
      link.state = state;
      link.close = async () => void closed++;
      await inspect(link);
    }
    expect(closed).to.equal(2);
  });
});
