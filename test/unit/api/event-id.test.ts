import { expect } from 'chai';
import type { EventData } from '../../../sentinel/index.js';
import { createEventIds } from '../../../src/api/event-id.js';
import { eventsOfTwoFailovers } from '../../kit/worlds/recording-world.js';
import { E, M, S } from '../../kit/worlds/lab.js';

const AT = { atUnixMs: 1000, version: { epoch: E(3), version: 7 }, master: S(5) };

describe('the id of an event', () => {
  const rows: readonly (readonly [EventData, string])[] = [
    [{ kind: 'masterChanged', former: S(5), master: S(6) }, 'g/3/7/master-changed/10.0.0.6:6379'],
    [{ kind: 'orderChanged', order: [S(5), S(6)] }, 'g/3/7/order-changed'],
    [{ kind: 'memberAdded', server: S(8) }, 'g/3/7/member-added/10.0.0.8:6379'],
    [{ kind: 'memberRemoved', monitor: M(8) }, 'g/3/7/member-removed/10.0.0.8:26379'],
    [{ kind: 'serverUp', server: S(6) }, 'g/3/7/server-up/10.0.0.5:26379/1000'],
  ];
  for (const [happening, id] of rows) {
    it(id, () => {
      expect(createEventIds(M(5))('g', { ...AT, ...happening }).id).to.equal(id);
    });
  }

  it('has a strictly increasing number, even within one millisecond or after a clock step', () => {
    const withId = createEventIds(M(5));
    const numbers = [1000, 1000, 900, 2000].map(
      (atUnixMs) => withId('g', { ...AT, atUnixMs, kind: 'monitorResumed' }).id.split('/')[5],
    );
    expect(numbers).to.deep.equal(['1000', '1001', '1002', '2000']);
  });

  it('is different on each monitor, but the same on all monitors for a change of the group state', () => {
    const told = eventsOfTwoFailovers();
    for (const events of told.values()) expect(new Set(events.map(({ id }) => id)).size).to.equal(events.length);
    const [first, ...others] = [...told.values()].map((events) =>
      events.filter(({ kind }) => kind === 'masterChanged').map(({ id }) => id),
    );
    expect(first).to.have.length(2);
    for (const ids of others) expect(ids).to.deep.equal(first);
  });
});
