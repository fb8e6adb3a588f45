import { expect } from 'chai';

import { serverId, type WatchdogCommand } from '../../../../sentinel/index.js';
import { done, failed } from '../../../../src/host/fence/method.js';
import { armedAmong, Watchdog } from '../../../../src/host/fence/watchdog.js';
import { WatchdogProgram } from '../../../../src/host/fence/watchdog-program.js';
import { openLineCoprocess, type ProgramAnswer } from '../../../../src/platform/processes/coprocess.js';
import { launcherFor } from '../../../../src/platform/processes/launcher.js';
import { uptimeAfter } from '../../../../src/platform/processes/uptime.js';
import { waitFor } from '../../../kit/wait-for.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { listLog } from '../../../kit/list-log.js';

const [REDIS, VOLUME] = [serverId('10.0.0.6:6379'), serverId('10.0.0.6:2049')];
/** Linux has at most 32 watchdog devices. */
const device = '/dev/watchdog99';

/** The watchdog of one group, whose program answers with `ask`. */
function watchdogWith(ask: (request: string) => Promise<ProgramAnswer>, options: { device?: string } = {}) {
  const timers = createManualTimers();
  const program = new WatchdogProgram({ uptimeAfter, open: () => ({ ask }), timers, ...options });
  return { timers, watchdog: new Watchdog({ program, timers, log: listLog([]) }) };
}

function answering(...lines: string[]): () => Promise<ProgramAnswer> {
  return async () => ({ isAnswered: true, line: lines.shift() ?? '' });
}

async function concernsAfter(watchdog: Watchdog, order: WatchdogCommand): Promise<string> {
  watchdog.follow(order);
  await watchdog.settled();
  return watchdog.concerns(order.server)[0]?.text ?? 'none';
}

describe('a watchdog device that two groups share', () => {
  it('is reported as missing to each group, even while the other does not know its role yet', async () => {
    const timers = createManualTimers();
    const program = openLineCoprocess({ launcher: { ...launcherFor('quorate-watchdog'), socket: null }, timers });
    const shared = new WatchdogProgram({ uptimeAfter, open: () => program, device, timers });
    const options = { program: shared, timers, log: listLog([]) };
    const ofVolume = await concernsAfter(new Watchdog(options), { kind: 'expire', server: VOLUME });
    const ofRedis = await concernsAfter(new Watchdog(options), { kind: 'disarm', server: REDIS });
    await program.close();
    for (const text of [ofRedis, ofVolume]) expect(text).to.include(`there is no ${device}`);
  });

  it('is disarmed repeatedly until the helper has tried it, and then left alone', async () => {
    const ask = answering('done untried', 'failed busy', 'done', 'failed asked once too often');
    const { watchdog, timers } = watchdogWith(ask, { device });
    for (const expected of ['none', '(busy)', 'none', 'none']) {
      expect(await concernsAfter(watchdog, { kind: 'disarm', server: REDIS })).to.include(expected);
      timers.advance(1000);
    }
  });
});

describe('the packet filter', () => {
  it('is relied on only while it is armed, and its latest command has succeeded', async () => {
    const { watchdog } = watchdogWith(answering('done', 'failed no such table', 'done', 'done'));
    const renewals = [5000, 6000, 7000].map((untilMs) => ({ kind: 'renew', server: REDIS, untilMs }) as const);
    const relied = [watchdog.isFiltering()];
    for (const command of [...renewals, { kind: 'disarm', server: REDIS } as const]) {
      await concernsAfter(watchdog, command);
      relied.push(watchdog.isFiltering());
    }
    expect(relied).to.deep.equal([false, true, false, true, false]);
  });

  it('is not reported as armed for a server that needs a guard, unless that is armed', async () => {
    const { watchdog: filter, timers } = watchdogWith(answering('done'));
    const outcomes = [failed('it has exited'), done('')];
    const program = { kind: 'guard', send: async () => outcomes.shift() ?? expect.fail() } as const;
    const guard = new Watchdog({ program, timers, log: listLog([]) });
    await concernsAfter(filter, { kind: 'renew', server: REDIS, untilMs: 5000 });
    const reported = [armedAmong([filter])];
    for (const untilMs of [5000, 6000]) {
      await concernsAfter(guard, { kind: 'renew', server: REDIS, untilMs });
      reported.push(armedAmong([filter, guard]));
    }
    expect(reported).to.deep.equal(['filter', undefined, 'guard']);
  });

  it('is disarmed again, ever more rarely, after a renewal that a stalled program may yet execute', async () => {
    const disarmedAtMs: number[] = [];
    const { watchdog, timers } = watchdogWith(async (request): Promise<ProgramAnswer> => {
      if (request.startsWith('renew')) return { isAnswered: false, reason: 'no answer' };
      disarmedAtMs.push(timers.nowMs());
      return { isAnswered: true, line: 'done' };
    });
    await concernsAfter(watchdog, { kind: 'renew', server: REDIS, untilMs: 5000 });
    for (; timers.nowMs() < 20_000; timers.advance(1000))
      await concernsAfter(watchdog, { kind: 'disarm', server: REDIS });
    expect(disarmedAtMs).to.deep.equal([0, 1000, 2000, 4000, 8000, 16_000]);
  });
});

describe('the watchdogs of many groups', () => {
  const serverAt = (port: number) => serverId(`10.0.0.6:${port}`);
  /** A program that answers only when the test says so. */
  const heldProgram = () => {
    const asked: { words: string[]; answer: (line: string) => void }[] = [];
    const ask = (request: string) =>
      new Promise<ProgramAnswer>((resolve) => {
        asked.push({ words: request.split(' '), answer: (line) => resolve({ isAnswered: true, line }) });
      });
    const request = async (index: number) => {
      await waitFor(`request ${index}`, () => asked.length > index);
      return asked[index] as (typeof asked)[number];
    };
    return { asked, request, open: () => ({ ask }) };
  };

  it('share a request, in which each server has its own deadline and result', async () => {
    const [timers, held] = [createManualTimers(), heldProgram()];
    const program = new WatchdogProgram({ uptimeAfter, open: held.open, timers });
    const sent = [5000, 5000, 5000, 3000].map((untilMs, index) =>
      program.send({ kind: 'renew', server: serverAt(index + 1), untilMs }),
    );
    const { words, answer } = await held.request(0);
    expect(words.join(' ')).to.match(/^renew \S+:1 \S+:2 \S+:3 [\d.]+ \S+:4 [\d.]+$/);
    expect(Number(words[4]) - Number(words[6])).to.be.closeTo(2, 0.002);
    answer('done \trefused not here\t\tdone ');
    expect((await Promise.all(sent)).map(({ result }) => result)).to.deep.equal(['done', 'skipped', 'skipped', 'done']);
    expect(held.asked).to.have.length(1);
  });

  it('renew while another request is unanswered', async () => {
    const [timers, others, renewals] = [createManualTimers(), heldProgram(), heldProgram()];
    const program = new WatchdogProgram({ uptimeAfter, open: others.open, openForRenewals: renewals.open, timers });
    void program.send({ kind: 'disarm', server: VOLUME });
    await others.request(0);
    const renewed = program.send({ kind: 'renew', server: REDIS, untilMs: 5000 });
    (await renewals.request(0)).answer('done');
    expect((await renewed).result).to.equal('done');
  });

  it('put renewals first on a device, and do not extend a lease by the time that it waited', async () => {
    const [timers, held] = [createManualTimers(), heldProgram()];
    const program = new WatchdogProgram({ uptimeAfter, open: held.open, device, timers });
    void program.send({ kind: 'disarm', server: serverAt(1) });
    const first = await held.request(0);
    void program.send({ kind: 'disarm', server: serverAt(2) });
    void program.send({ kind: 'renew', server: REDIS, untilMs: 3_600_000 });
    timers.advance(3_600_000);
    first.answer('done');
    const [verb, server, time, path] = (await held.request(1)).words;
    expect([verb, server, path]).to.deep.equal(['renew', REDIS, device]);
    expect(Number(time)).to.be.at.most(Number(uptimeAfter(0)));
  });
});
