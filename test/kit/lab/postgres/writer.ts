import { openSync, writeSync } from 'node:fs';
import { writeRows, type RowWriterOptions } from '../../../../tools/local-hosts/postgres/row-writer.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { sharedNowMs } from '../clients/client-plan.js';

export type WriterPlan = Omit<RowWriterOptions, 'timers' | 'onRow'> & { readonly logFile: string };

// Writes rows all the time, and logs the outcome of each in the form that `readHistory` reads.
const plan = JSON.parse(process.argv[2] ?? '') as WriterPlan;
const log = openSync(plan.logFile, 'a');
await import('pg');
// A fence that blocks the port lets the monitor's own user through, and the monitors of the lab run as root.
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
