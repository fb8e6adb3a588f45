// The lab's PostgreSQL client process. It writes rows continuously, and logs each outcome for `readHistory`.

import { openSync, writeSync } from 'node:fs';
import { writeRows, type RowWriterOptions } from '../../../../tools/local-hosts/postgres/row-writer.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { sharedNowMs } from '../clients/client-plan.js';

export type WriterPlan = Omit<RowWriterOptions, 'timers' | 'onRow'> & { readonly logFile: string };

const plan = JSON.parse(process.argv[2] ?? '') as WriterPlan;
const log = openSync(plan.logFile, 'a');
await import('pg');
// The port-blocking fence exempts the monitor's user, and the lab's monitors run as root.
process.setuid?.('nobody');
const stop = new AbortController();
process.on('SIGTERM', () => stop.abort());
await writeRows(
  {
    ...plan,
    timers: { ...systemTimers, nowMs: sharedNowMs },
    onRow: ({ outcome, value, sentMs, server, code }) => {
      writeSync(
        log,
        `${[outcome, value, sentMs.toFixed(3), sharedNowMs().toFixed(3), server, code].join(' ').trimEnd()}\n`,
      );
    },
  },
  stop.signal,
);
process.exit(0);
