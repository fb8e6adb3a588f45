// Runs stand-in servers. Prints a line `PORT 1|0 TIME` whenever one begins or ceases to accept writes.

import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { sharedNowMs } from '../../../../test/kit/lab/clients/client-plan.js';
import { startStandIns, type StandInPlan } from './host.js';

await startStandIns({
  ...(JSON.parse(process.argv[2] ?? '') as StandInPlan),
  timers,
  onWritable: (port, isWritable) => process.stdout.write(`${port} ${Number(isWritable)} ${sharedNowMs()}\n`),
});
