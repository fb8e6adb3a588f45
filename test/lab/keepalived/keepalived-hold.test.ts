import { expect } from 'chai';
import { HOLD, RELEASE } from '../../../packages/keepalived-conf/plan/plan.js';
import { waitFor } from '../../kit/wait-for.js';
import { KeepalivedHosts } from './keepalived-hosts.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';

/** A holder that pauses for more than three intervals loses the address. */
const ADVERT_MS = 1000;
/** Longer than any takeover with this interval. */
const QUIET_MS = 5 * ADVERT_MS;

describe('the number in the track file of a generated keepalived.conf', () => {
  let hosts: KeepalivedHosts;

  before(async () => {
    hosts = new KeepalivedHosts();
    await hosts.open(ADVERT_MS);
  });

  after(() => hosts?.close());

  const isHeldBy = (...names: string[]): Promise<unknown> =>
    waitFor(`the address is held by ${names.join() || 'nobody'}`, () => hosts.holders().join() === names.join());

  /** Checks repeatedly, for longer than any takeover takes. */
  async function staysWith(...names: string[]): Promise<void> {
    const end = Date.now() + QUIET_MS;
    for (; Date.now() < end; await pause(timers, ADVERT_MS / 10)) expect(hosts.holders()).to.deep.equal(names);
  }

  it('keeps the address off all hosts at first; then only the host with 1 gets it', async () => {
    await staysWith();
    hosts.tell('b', HOLD);
    await isHeldBy('b');
    hosts.tell('a', HOLD);
    await staysWith('b');
  });

  it('moves the address when it changes to 0 on the current holder', async () => {
    hosts.tell('b', RELEASE);
    await isHeldBy('a');
    await staysWith('a');
  });

  it('removes the address from a host whose file is missing or has no number', async () => {
    hosts.tell('a', null);
    await isHeldBy();
    hosts.tell('a', HOLD);
    await isHeldBy('a');
    hosts.tell('a', 'nonsense');
    await isHeldBy();
  });
});
