// A client process that is configured exactly as a guide shows. Like an application without failover code, it just
// keeps writing, and logs the time of each acknowledgment.

import { openSync, writeSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { Redis } from 'ioredis';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { sharedNowMs } from './client-plan.js';

export interface DocumentedPlan {
  /** JavaScript that defines `redis`. */
  readonly source: string;
  readonly everyMs: number;
  readonly logFile: string;
}

const plan = JSON.parse(process.argv[2] ?? '') as DocumentedPlan;
const log = openSync(plan.logFile, 'a');
const redis = runInNewContext(`${plan.source}\nredis`, { Redis }) as Redis;
redis.on('error', () => undefined);
process.on('SIGTERM', () => process.exit(0));
write();

function write(): void {
  timers.after(plan.everyMs, write);
  redis.set('documented', 'x').then(
    () => writeSync(log, `${sharedNowMs()}\n`),
    () => undefined,
  );
}
