import { expect } from 'chai';
import { ConnectionLimits, type LimitedConnection } from '../../../../src/net/client-limits/connection-limits.js';

const MIB = 1_048_576;

describe('clients/connections', () => {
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

  it('are free for all clients while there are enough', () => {
    for (const sender of ['a', 'a', 'a', 'b', 'b']) expect(enter(sender, 1)).to.equal(true);
    expect([full, gone]).to.deep.equal([[], []]);
  });

  it('are limited for each sender: a new connection closes the one that was idle for longest', () => {
    for (const atMs of [30, 10, 20, 40]) expect(enter('a', atMs)).to.equal(true);
    expect([full, gone]).to.deep.equal([['a: connections_per_sender'], ['a 10']]);
  });

  it('are taken from the sender with the most connections when all places are used', () => {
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

  it('are never taken from connections that must stay', () => {
    for (const atMs of [null, 10, null]) enter('a', atMs);
    expect(enter('a', 20)).to.equal(true);
    expect(gone).to.deep.equal(['a 10']);
    expect(enter('a', null)).to.equal(true);
    expect(enter('a', 30)).to.equal(false);
    expect(gone).to.deep.equal(['a 10', 'a 20']);
  });

  it('limit the memory of each sender', () => {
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

  it('give each sender less memory when many senders use much', () => {
    connectionLimits = new ConnectionLimits({ max: 100, maxPerSender: 3, onFull: () => undefined });
    const guests = Array.from({ length: 20 }, (_, n) => connection(`sender ${n}`, n));
    for (const one of guests) connectionLimits.admit(one);
    const kept = guests.filter((one) => connectionLimits.setBuffered(one, 6 * MIB));
    expect(kept).to.have.length(10);
    expect(connectionLimits.setBuffered(connection('sender 19', 1), 0)).to.equal(true);
  });
});
