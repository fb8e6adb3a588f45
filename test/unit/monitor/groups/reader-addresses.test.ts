import { setImmediate as settle } from 'node:timers/promises';
import { expect } from 'chai';
import { ReaderAddresses, type ReaderAddressesOptions } from '../../../../src/monitor/groups/reader-addresses.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { sampleServer, sampleSnapshot, sampleView } from '../../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../../kit/worlds/lab.js';

describe('the reader address of a group with a fixed master', () => {
  it('leaves a replica that is cut off, although one vote is a majority', async () => {
    const [self, timers] = [M(6), createManualTimers()];
    const views = [{ monitor: self, view: sampleView({ role: 'replica', isLinked: true }) }];
    let snapshot = sampleSnapshot({
      self,
      majority: 1,
      servers: [sampleServer({ server: S(6), role: 'replica', views })],
    });
    const groups = {
      settings: () => ({
        name: 'main',
        servers: [S(5), S(6)],
        readerAddresses: [],
        downAfterMs: 5000,
        hasFixedMaster: true,
      }),
      get: () => ({ snapshot: () => snapshot }),
      listen: (listener: (change: { group: string }) => void) => listener({ group: 'main' }),
    } as unknown as ReaderAddressesOptions['groups'];
    const addresses = new ReaderAddresses({
      self,
      groups,
      timers,
      nowUnixMs: Date.now,
      openMover: () => undefined,
      channel: { subscribe: () => () => undefined },
    });
    await settle();
    timers.advance(1000);
    expect(addresses.of('main')?.holder).to.equal(self);
    snapshot = { ...snapshot, hasQuorum: false };
    timers.advance(1000);
    expect(addresses.of('main')?.holder).to.equal(undefined);
  });
});
