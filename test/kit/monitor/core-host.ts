// The shared part of a monitor, for tests that run one group on their own.

import { CoreHost, type CoreHostOptions } from '../../../src/monitor/core/core-host.js';
import type { Timers } from '../../../src/platform/timers.js';

export function coreHostOf(timers: Timers, send: CoreHostOptions['send'] = () => undefined): CoreHost {
  return new CoreHost({ timers, send, unixOffsetMs: () => 0, log: { info: () => undefined, warn: () => undefined } });
}
