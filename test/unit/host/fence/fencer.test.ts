import { expect } from 'chai';
import { serverId, type WatchdogCommand } from '../../../../sentinel/index.js';
import type { EngineServer } from '../../../../src/engines/contract/engine.js';
import { createFencer, type FencerOptions } from '../../../../src/host/fence/fencer.js';
import { done } from '../../../../src/host/fence/method.js';
import type { PortBlock } from '../../../../src/host/fence/port-block.js';
import { Watchdog } from '../../../../src/host/fence/watchdog.js';
import { WatchdogProgram } from '../../../../src/host/fence/watchdog-program.js';
import { uptimeAfter } from '../../../../src/platform/processes/uptime.js';
import { listLog } from '../../../kit/list-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const server = serverId('10.0.0.5:6379');
const RENEW = { kind: 'renew', server, untilMs: 5000 } as const;
const DISARM = { kind: 'disarm', server } as const;

interface Given {
  /** Each command that the watchdog has had, with the answer of its program. */
  readonly commands: readonly (readonly [WatchdogCommand, string])[];
  readonly isDisarmed?: true;
  readonly device?: string;
}

describe('an unfence', () => {
  const CASES: readonly (readonly [string, Given, string | null])[] = [
    ['the watchdog has confirmed a lease', { commands: [[RENEW, 'done']] }, null],
    ['the watchdog has had no command', { commands: [] }, 'it has not confirmed the lease'],
    [
      'the watchdog was disarmed after its lease',
      {
        commands: [
          [RENEW, 'done'],
          [DISARM, 'done'],
        ],
      },
      'it has not confirmed the lease',
    ],
    ['the lease has run out', { commands: [[{ ...RENEW, untilMs: 0 }, 'done']] }, 'the lease has run out'],
    ['the renewal has failed', { commands: [[RENEW, 'failed no such table']] }, 'no such table'],
    ['the core has waived the watchdog', { commands: [[DISARM, 'done']], isDisarmed: true }, null],
    ['only a watchdog device has failed', { commands: [[RENEW, 'failed busy']], device: '/dev/watchdog99' }, null],
  ];
  for (const [when, given, problem] of CASES) {
    it(`${problem === null ? 'opens the server' : 'fails, and leaves the server closed,'} if ${when}`, async () => {
      const { result, steps } = await unfenceAfter(given);
      expect(steps).to.deep.equal(problem === null ? ['unfence', 'unblock'] : []);
      expect(result.isDone ? null : result.reason).to.equal(
        problem && `the watchdog of ${server} is not armed: ${problem}`,
      );
    });
  }
});

async function unfenceAfter({ commands, isDisarmed, device }: Given) {
  const [timers, log, steps] = [createManualTimers(), listLog([]), [] as string[]];
  const lines = commands.map(([, line]) => line);
  const ask = () => Promise.resolve({ isAnswered: true, line: lines.shift() ?? '' } as const);
  const program = new WatchdogProgram({ uptimeAfter, open: () => ({ ask }), timers, ...(device && { device }) });
  const watchdog = new Watchdog({ program, timers, log });
  const note = <T>(step: string, result: T) => (steps.push(step), Promise.resolve(result));
  const portBlock = { unblock: () => note('unblock', done('')) } as Partial<PortBlock> as PortBlock;
  const options: Partial<FencerOptions> = { timers, log, portBlock, watchdogs: [watchdog] };
  const fencer = createFencer(options as FencerOptions);
  const engineServer: Partial<EngineServer> = {
    server,
    unfence: () => note('unfence', { isDone: true, position: null }),
  };
  fencer.attach(engineServer as EngineServer);
  for (const [command] of commands) {
    await watchdog.settled();
    watchdog.follow(command);
  }
  return { result: await fencer.unfence(server, 1000, isDisarmed && { isDisarmed }), steps };
}
