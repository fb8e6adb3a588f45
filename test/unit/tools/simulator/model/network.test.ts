import { expect } from 'chai';
import { SeededRandom } from '../../../../../tools/simulator/model/seeded-random.js';
import { Network } from '../../../../../tools/simulator/model/network.js';

const HOSTS = [5, 6, 7];

describe('the simulated network', () => {
  it('can be cut in one direction', () => {
    const network = newNetwork();
    network.cutOneWay(5, 6);
    expect([network.isCut(5, 6), network.isCut(6, 5), network.isOpen(6, 5)]).to.deep.equal([true, false, false]);
  });

  it('can be partitioned and healed', () => {
    const network = newNetwork();
    network.partition([5]);
    expect([network.isOpen(5, 6), network.isOpen(5, 7), network.isOpen(6, 7)]).to.deep.equal([false, false, true]);
    network.heal();
    expect(network.isOpen(5, 6)).to.equal(true);
  });

  it('never cuts a host off from itself', () => {
    const network = newNetwork();
    network.cut(5);
    expect([network.isOpen(5, 5), network.isOpen(5, 6), network.isOpen(6, 7)]).to.deep.equal([true, false, true]);
  });

  it('keeps the order of the messages of one link, however long each takes', () => {
    const network = newNetwork();
    network.jitterMs = 50;
    const arrivals = Array.from({ length: 200 }, (_, now) => network.arrivalMs(5, 6, now) ?? 0);
    expect(arrivals).to.deep.equal(arrivals.toSorted((a, b) => a - b));
    expect(Math.max(...arrivals.map((atMs, now) => atMs - now))).to.be.above(20);
  });

  it('loses and duplicates messages at the configured rates', () => {
    const network = newNetwork();
    Object.assign(network, { lossPerMille: 200, duplicatePerMille: 100 });
    const tries = Array.from({ length: 5000 }, (_, now) => network.arrivalMs(5, 6, now));
    expect(tries.filter((atMs) => atMs === null).length).to.be.within(850, 1150);
    expect(tries.filter(() => network.isDuplicated()).length).to.be.within(400, 600);
  });
});

function newNetwork(): Network {
  return new Network(HOSTS, new SeededRandom(1));
}
