import { expect } from 'chai';
import { createPlaces, type Guest, type Places } from '../../../../src/net/client-limits/places.js';

const MIB = 1_048_576;

describe('clients/places', () => {
  let places: Places;
  let full: string[];
  let gone: string[];

  beforeEach(() => {
    full = [];
    gone = [];
    places = createPlaces({
      most: 5,
      maxOfOneSender: 3,
      onFull: (limit, sender) => full.push(`${sender}: ${limit}`),
    });
  });

  const guest = (sender: string, usefulAtMs: number | null): Guest => {
    const one: Guest = {
      sender,
      usefulAtMs: () => usefulAtMs,
      giveWay: () => {
        gone.push(`${sender} ${usefulAtMs}`);
        places.leave(one);
      },
    };
    return one;
  };
  const enter = (sender: string, usefulAtMs: number | null) => places.enter(guest(sender, usefulAtMs));

  it('are free for all clients while there are enough', () => {
    for (const sender of ['a', 'a', 'a', 'b', 'b']) expect(enter(sender, 1)).to.equal(true);
    expect([full, gone]).to.deep.equal([[], []]);
  });

  it('are limited for each sender: a new connection closes the one that was idle for longest', () => {
    for (const atMs of [30, 10, 20, 40]) expect(enter('a', atMs)).to.equal(true);
    expect([full, gone]).to.deep.equal([['a: places_of_sender'], ['a 10']]);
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
    expect([full, gone]).to.deep.equal([['a: places'], ['a 5']]);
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
    const [first, second, other] = [guest('a', 1), guest('a', 2), guest('b', 3)];
    for (const one of [first, second, other]) places.enter(one);
    expect(places.hold(first, 5 * MIB)).to.equal(true);
    expect(places.hold(second, 4 * MIB)).to.equal(false);
    expect(places.hold(other, 4 * MIB)).to.equal(true);
    expect(places.hold(first, 1 * MIB)).to.equal(true);
    expect(places.hold(second, 4 * MIB)).to.equal(true);
    places.leave(first);
    expect(places.hold(second, 8 * MIB)).to.equal(true);
  });

  it('give each sender less memory when many senders use much', () => {
    places = createPlaces({ most: 100, maxOfOneSender: 3, onFull: () => undefined });
    const guests = Array.from({ length: 20 }, (_, n) => guest(`sender ${n}`, n));
    for (const one of guests) places.enter(one);
    const kept = guests.filter((one) => places.hold(one, 6 * MIB));
    expect(kept).to.have.length(10);
    expect(places.hold(guest('sender 19', 1), 0)).to.equal(true);
  });
});
