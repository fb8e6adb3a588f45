import { expect } from 'chai';
import { DiskCheck } from '../../../../../src/engines/postgres/agent/maintenance/disk-check.js';
import type { Facts } from '../../../../../src/engines/postgres/sql/facts.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';
import { factsOf, sampleSite } from '../kit.js';

const [WAL, DATA] = ['/pg/data/pg_wal', '/pg/data'];
const committing = (second: number): Partial<Facts> => ({ wal_end: { timeline: 1, lsn: `0/${second}` } });
const slow = (second: number): Partial<Facts> => ({ ...committing(Math.floor(second / 10)), is_awaiting_wal: true });

/** The second in which a disk first counts as hung, and its directory. Flushes in `stuck` never end. */
async function verdict(stuck: string, factsAt: (second: number) => Partial<Facts>, leaseMs = 5000): Promise<string> {
  const timers = createManualTimers();
  let onLast = (): void => undefined;
  const last = new Promise<void>((resolve) => (onLast = resolve));
  const flush = (directory: string): Promise<void> => {
    if (directory === stuck || directory === DATA) onLast();
    return directory === stuck ? new Promise(() => undefined) : Promise.resolve();
  };
  const check = new DiskCheck({ site: sampleSite({ timers }), leaseMs: () => leaseMs, flush });
  check.note(factsOf(factsAt(0)));
  await last;
  await new Promise(setImmediate);
  for (let second = 1; second <= (stuck === '' ? 16 : 100); second += 1) {
    timers.advance(1000);
    check.note(factsOf(factsAt(second)));
    if (check.hungDirectory() !== null) return `${second} ${check.hungDirectory()}`;
  }
  return 'never';
}

describe('a disk of a PostgreSQL server', () => {
  for (const [what, stuck, factsAt, expected, leaseMs] of [
    ['hangs if an idle primary cannot flush', WAL, () => ({}), `15 ${WAL}`],
    ['hangs if the data disk of an idle primary cannot flush', DATA, () => ({}), `15 ${DATA}`],
    ['hangs sooner on a standby', WAL, () => ({ is_standby: true }), `8 ${WAL}`],
    ['is given more time with a long lease', WAL, () => ({}), `60 ${WAL}`, 20_000],
    ['is only busy while the WAL on it advances', WAL, committing, 'never'],
    ['is only busy if it flushes WAL every 10 s', WAL, slow, 'never'],
    ['is given a minute while the WAL advances on another disk', DATA, committing, `60 ${DATA}`],
    ['hangs if sessions wait for WAL that does not advance', '', () => ({ is_awaiting_wal: true }), `15 ${WAL}`],
  ] as const) {
    it(what, async () => {
      expect(await verdict(stuck, factsAt, leaseMs)).to.equal(expected);
    });
  }
});
