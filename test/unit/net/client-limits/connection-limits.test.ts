import { expect } from 'chai';
import {
  ConnectionLimits,
  shareOf,
  type LimitedConnection,
} from '../../../../src/net/client-limits/connection-limits.js';

const MIB = 1_048_576;

describe('connection limits', () => {
  let connectionLimits: ConnectionLimits;
  let full: string[];
  let gone: string[];

  beforeEach(() => {
    full = [];
    gone = [];
    connectionLimits = new ConnectionLimits({
      max: 5,
      maxPerSender: 3,
      onFull: (limit, sender) => full.push(`${sender}: ${limit}`),
    });
  });

  const connection = (sender: string, usefulAtMs: number | null): LimitedConnection => {
    const one: LimitedConnection = {
      sender,
      lastActiveMs: () => usefulAtMs,
      evict: () => {
        gone.push(`${sender} ${usefulAtMs}`);
        connectionLimits.release(one);
      },
    };
    return one;
  };
  const enter = (sender: string, usefulAtMs: number | null) => connectionLimits.admit(connection(sender, usefulAtMs));

  it('admits fewer if the groups leave few file descriptors', () => {
    const room = shareOf(() => 100, 'resp');
    connectionLimits = new ConnectionLimits({ max: 1000, room, maxPerSender: 1000, onFull: () => undefined });
    for (let n = 0; n < 71; n += 1) connectionLimits.admit(connection('a', n));
    expect(gone).to.deep.equal(['a 0']);
  });

  it('admit every client while there is capacity', () => {
    for (const sender of ['a', 'a', 'a', 'b', 'b']) expect(enter(sender, 1)).to.equal(true);
    expect([full, gone]).to.deep.equal([[], []]);
  });

  it('evict the longest-idle connection of a sender at its limit', () => {
    for (const atMs of [30, 10, 20, 40]) expect(enter('a', atMs)).to.equal(true);
    expect([full, gone]).to.deep.equal([['a: connections_per_sender'], ['a 10']]);
  });

  it('evict from the sender with the most connections when the port is full', () => {
    for (const [sender, atMs] of [
      ['a', 5],
      ['b', 1],
      ['a', 6],
      ['a', 7],
      ['c', 2],
    ] as const)
      enter(sender, atMs);
    expect(enter('d', 9)).to.equal(true);
    expect([full, gone]).to.deep.equal([['a: connections'], ['a 5']]);
  });

  it('never evict exempt connections', () => {
    for (const atMs of [null, 10, null]) enter('a', atMs);
    expect(enter('a', 20)).to.equal(true);
    expect(gone).to.deep.equal(['a 10']);
    expect(enter('a', null)).to.equal(true);
    expect(enter('a', 30)).to.equal(false);
    expect(gone).to.deep.equal(['a 10', 'a 20']);
  });

  it('cap the buffered bytes of each sender', () => {
    const [first, second, other] = [connection('a', 1), connection('a', 2), connection('b', 3)];
    for (const one of [first, second, other]) connectionLimits.admit(one);
    expect(connectionLimits.setBuffered(first, 5 * MIB)).to.equal(true);
    expect(connectionLimits.setBuffered(second, 4 * MIB)).to.equal(false);
    expect(connectionLimits.setBuffered(other, 4 * MIB)).to.equal(true);
    expect(connectionLimits.setBuffered(first, 1 * MIB)).to.equal(true);
    expect(connectionLimits.setBuffered(second, 4 * MIB)).to.equal(true);
    connectionLimits.release(first);
    expect(connectionLimits.setBuffered(second, 8 * MIB)).to.equal(true);
  });

  it('shrink the quota of each sender under memory pressure', () => {
    connectionLimits = new ConnectionLimits({ max: 100, maxPerSender: 3, onFull: () => undefined });
    const guests = Array.from({ length: 20 }, (_, n) => connection(`sender ${n}`, n));
    for (const one of guests) connectionLimits.admit(one);
    const kept = guests.filter((one) => connectionLimits.setBuffered(one, 6 * MIB));
    expect(kept).to.have.length(10);
    expect(connectionLimits.setBuffered(connection('sender 19', 1), 0)).to.equal(true);
  });
});
