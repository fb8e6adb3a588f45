// Translates the watchdog commands of one group for its guard: `quorate-fence`, or the agent of its engine.

import type { ServerId, WatchdogCommand } from '../../../sentinel/index.js';
import { deadlineOf, type Guard } from '../../engines/contract/guard.js';
import type { Timers } from '../../platform/timers.js';
import { done, failed, type FenceOutcome } from './method.js';
import type { Enforcer } from './watchdog.js';

export class GuardProgram implements Enforcer {
  readonly kind = 'guard';
  readonly #guardOf: (server: ServerId) => Guard;
  readonly #timers: Timers;

  constructor(guardOf: (server: ServerId) => Guard, timers: Timers) {
    this.#guardOf = guardOf;
    this.#timers = timers;
  }

  /** Null once the guard would answer promptly, and otherwise the reason. Never rejects. */
  async start(server: ServerId): Promise<string | null> {
    return (await this.#guardOf(server).start?.()) ?? null;
  }

  /** Never rejects. Wait for one command before the next. */
  async send(command: WatchdogCommand, onLost: (reason: string) => void): Promise<FenceOutcome> {
    // The deadline of a previous run stays in force, and a guard keeps no monitor out.
    if (command.kind === 'expire') return done('');
    const deadline = command.kind === 'renew' ? deadlineOf(command.untilMs, this.#timers) : null;
    const failure = await this.#guardOf(command.server).arm(deadline, onLost);
    return failure === null ? done('') : failed(failure);
  }
}
