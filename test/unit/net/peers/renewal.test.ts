import { expect } from 'chai';
import { systemTimers } from '../../../../src/platform/timers.js';
import { waitFor } from '../../../kit/wait-for.js';
import { linkUp, useMonitors } from './link-bed.js';

/** Makes a minute last a tenth of a second. */
const SPEEDUP = 600;

describe('peers/links whose secrets change', () => {
  const start = useMonitors();

  const pair = async () => {
    // It is raised only where needed, because it also shortens the time allowed for a handshake.
    const clock = { speedup: 1 };
    const timers = {
      nowMs: () => systemTimers.nowMs(),
      after: (ms: number, run: () => void) => systemTimers.after(ms > 10_000 ? ms / clock.speedup : ms, run),
    };
    const secrets = { dialler: ['old secret'], acceptor: ['old secret'] };
    const dialler = await start('127.72.2.11', { secret: secrets.dialler, timers });
    const acceptor = await start('127.72.2.12', { secret: secrets.acceptor, timers });
    await linkUp(dialler, acceptor);
    return { secrets, dialler, acceptor, clock };
  };

  it('are replaced with the first secret that both monitors know, without a lost link', async () => {
    const { secrets, dialler, acceptor } = await pair();
    secrets.acceptor.unshift('new secret');
    acceptor.links.renew();
    secrets.dialler.unshift('new secret');
    dialler.links.renew();
    await waitFor('a second connection', () => acceptor.accepted.length === 2 && dialler.events.length === 2);
    for (const { secret, links } of [
      { secret: secrets.dialler, links: dialler.links },
      { secret: secrets.acceptor, links: acceptor.links },
    ]) {
      secret.pop();
      links.renew();
    }
    await waitFor('the first one closed', () => acceptor.accepted[0]?.destroyed === true);
    expect(acceptor.accepted).to.have.length(2);
    expect(dialler.events).to.deep.equal([`+${acceptor.id}`, `+${acceptor.id}`]);
    expect(acceptor.events).to.deep.equal([`+${dialler.id}`, `+${dialler.id}`]);
  });

  it('end after a minute if the other monitor still uses a removed secret', async () => {
    const { secrets, dialler, acceptor, clock } = await pair();
    clock.speedup = SPEEDUP;
    secrets.acceptor[0] = 'new secret';
    acceptor.links.renew();
    expect(acceptor.links.isLinked(dialler.id)).to.equal(true);
    await waitFor('the end', () => acceptor.events.length === 2);
    expect(acceptor.events[1]).to.equal(`-${dialler.id} its secret is no longer valid`);
    secrets.dialler.unshift('new secret');
    await waitFor('the link by the new one', () => acceptor.links.isLinked(dialler.id));
  });
});
