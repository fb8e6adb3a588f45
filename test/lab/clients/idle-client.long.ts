import { expect } from 'chai';
import { BOTH_ADDRESSES, bothFamiliesProgram, switchOverFrom } from '../../kit/lab/addresses/address-lab.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { IDLE_KEY, IdleClient } from '../../kit/lab/clients/idle-client.js';
import type { Lab } from '../../kit/lab/lab.js';
import { useLab } from '../../kit/lab/use-lab.js';

describe('a client that is idle and connected through a virtual address', () => {
  let lab: Lab;
  let client: IdleClient | null = null;

  afterEach(async () => {
    await client?.stop();
    client = null;
  });

  useLab({ program: bothFamiliesProgram() }, (opened) => (lab = opened));

  for (const address of BOTH_ADDRESSES) {
    it(`is reset at once at a switchover, and finds the new master at ${address}`, async () => {
      const old = await lab.master();
      client = await IdleClient.start(lab, address);
      const askedMs = await switchOverFrom(lab, old.number);
      const ended = await client.next('ended', askedMs);
      expect(ended.text).to.equal('ECONNRESET');

      await client.next('writes', ended.atMs);
      await lab.settle();
      const master = await lab.master();
      expect(master.number).not.to.equal(old.number);
      expect(Number(await master.ask('redis', 'GET', IDLE_KEY))).to.be.above(ended.atMs);
    });
  }

  it('is not disturbed while nothing moves', async () => {
    client = await IdleClient.start(lab, BOTH_ADDRESSES[0] ?? '');
    const untilMs = sharedNowMs() + 10_000;
    await lab.waitFor('two leases to pass', () => (sharedNowMs() < untilMs ? 'not yet' : null));
    expect(client.notes().map(({ what }) => what)).to.deep.equal(['silent']);
  });
});
