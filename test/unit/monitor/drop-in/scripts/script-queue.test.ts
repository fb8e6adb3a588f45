import { expect } from 'chai';
import { createScriptQueue } from '../../../../../src/monitor/drop-in/scripts/script-queue.js';
import type { CommandResult } from '../../../../../src/platform/processes/run-command.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';

const DONE: CommandResult = { problem: null, exitCode: 0 };
const endedWith = (exitCode: number | null): CommandResult => ({ problem: `ended with ${exitCode}`, exitCode });

/** A queue whose scripts end when and how the test says. */
function createQueueBed() {
  const timers = createManualTimers();
  const running: { readonly name: string; end(how: CommandResult): Promise<void> }[] = [];
  const started: string[] = [];
  const logged: object[] = [];
  const queue = createScriptQueue({
    run: ([name = '']) =>
      new Promise((resolve) => {
        started.push(name);
        running.push({
          name,
          end: async (how) => {
            resolve(how);
            await new Promise(setImmediate);
          },
        });
      }),
    timers,
    log: { warn: (fields) => void logged.push(fields) },
  });
  const endNext = (how: CommandResult): Promise<void> | undefined => running.shift()?.end(how);
  return { timers, started, logged, queue, endNext };
}

describe("the scripts of a redis-sentinel's configuration", () => {
  it('run 16 at a time, oldest first', async () => {
    const { started, queue, endNext } = createQueueBed();
    for (let number = 0; number < 18; number += 1) queue.add([String(number)]);
    expect(started).to.have.length(16);
    await endNext(DONE);
    expect(started.at(-1)).to.equal('16');
  });

  for (const exitCode of [1, null]) {
    it(`run again after 30 s, 60 s and so on, at most ten times, if they end with ${exitCode ?? 'a signal'}`, async () => {
      const { timers, started, logged, queue, endNext } = createQueueBed();
      queue.add(['script']);
      const pauses: number[] = [];
      for (let attempt = 1; attempt <= 10; attempt += 1) {
        await endNext(endedWith(exitCode));
        pauses.push(...timers.waiting());
        timers.advance(timers.waiting()[0] ?? 0);
      }
      expect(pauses).to.deep.equal([30, 60, 120, 240, 480, 960, 1920, 3840, 7680].map((seconds) => 1000 * seconds));
      expect(started).to.have.length(10);
      expect(logged).to.have.length(10);
    });
  }

  it('do not run again if they end with 2 or more', async () => {
    const { timers, started, logged, queue, endNext } = createQueueBed();
    queue.add(['script', '+sdown']);
    await endNext(endedWith(2));
    expect(timers.waiting()).to.deep.equal([]);
    expect(started).to.deep.equal(['script']);
    expect(logged).to.deep.equal([{ command: ['script', '+sdown'], attempt: 1, reason: 'ended with 2' }]);
  });

  it('are left out, oldest first, if there are too many', async () => {
    const { started, logged, queue, endNext } = createQueueBed();
    for (let number = 0; number < 258; number += 1) queue.add([String(number)]);
    expect(logged).to.deep.equal(['16', '17'].map((name) => ({ command: [name], waiting: 256 })));
    await endNext(DONE);
    expect(started.at(-1)).to.equal('18');
  });

  it('are counted: those that run, and all', async () => {
    const { queue, endNext } = createQueueBed();
    for (let number = 0; number < 18; number += 1) queue.add([String(number)]);
    expect(queue.counts()).to.deep.equal({ running: 16, queued: 18 });
    await endNext(endedWith(1));
    expect(queue.counts()).to.deep.equal({ running: 16, queued: 18 });
    for (let number = 0; number < 17; number += 1) await endNext(DONE);
    expect(queue.counts()).to.deep.equal({ running: 0, queued: 1 });
  });

  it('do not start after the end of the monitor', async () => {
    const { started, queue, endNext } = createQueueBed();
    for (let number = 0; number < 17; number += 1) queue.add([String(number)]);
    queue.close();
    await endNext(DONE);
    expect(started).to.have.length(16);
  });
});
