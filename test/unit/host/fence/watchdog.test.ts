import { expect } from 'chai';

import { serverId, type WatchdogCommand } from '../../../../sentinel/index.js';
import { Watchdog } from '../../../../src/host/fence/watchdog.js';
import { openLineCoprocess } from '../../../../src/platform/processes/coprocess.js';
import { launcherFor } from '../../../../src/platform/processes/launcher.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { listLog } from '../../../kit/list-log.js';

const [REDIS, VOLUME] = [serverId('10.0.0.6:6379'), serverId('10.0.0.6:2049')];
/** Linux has at most 32 watchdog devices. */
const device = '/dev/watchdog99';

async function concernsAfter(watchdog: Watchdog, order: WatchdogCommand): Promise<string> {
  watchdog.follow(order);
  await watchdog.settled();
  return watchdog.concerns(order.server)[0]?.text ?? 'none';
}

describe('a watchdog device that two groups share', () => {
  it('is reported as missing to each group, even while the other does not know its role yet', async () => {
    const timers = createManualTimers();
    const program = openLineCoprocess({ launcher: { ...launcherFor('quorate-watchdog'), socket: null }, timers });
    const options = { program, device, timers, log: listLog([]) };
    const ofVolume = await concernsAfter(new Watchdog(options), { kind: 'expire', server: VOLUME });
    const ofRedis = await concernsAfter(new Watchdog(options), { kind: 'disarm', server: REDIS });
    await program.close();
    for (const text of [ofRedis, ofVolume]) expect(text).to.include(`there is no ${device}`);
  });

  it('is disarmed repeatedly until the helper has tried it, and then left alone', async () => {
    const timers = createManualTimers();
    const answers = ['done untried', 'failed busy', 'done', 'failed asked once too often'];
    const ask = () => Promise.resolve({ isAnswered: true, line: answers.shift() ?? '' } as const);
    const watchdog = new Watchdog({ program: { ask }, device, timers, log: listLog([]) });
    for (const expected of ['none', '(busy)', 'none', 'none']) {
      expect(await concernsAfter(watchdog, { kind: 'disarm', server: REDIS })).to.include(expected);
      timers.advance(1000);
    }
  });
});
