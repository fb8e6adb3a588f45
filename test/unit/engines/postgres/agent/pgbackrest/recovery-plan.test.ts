import { expect } from 'chai';
import {
  latestTimeline,
  planRecovery,
  withReplacement,
} from '../../../../../../src/engines/postgres/agent/pgbackrest/recovery-plan.js';
import type { StoredBackup } from '../../../../../../src/engines/postgres/agent/pgbackrest/repository.js';
import { UNUSED_TIMELINE } from '../../../../../../src/engines/postgres/agent/server/files.js';
import { isoTime } from '../../../../../../src/platform/values/times.js';

const backupAt = (seconds: number, timeline: number, offset: number): StoredBackup => {
  const times = { startedUnixMs: 1000 * seconds, finishedUnixMs: 1000 * seconds };
  return { id: `at${seconds}`, type: 'full', ...times, bytes: 1, problem: null, timeline, offset };
};

describe('the plan of a recovery', () => {
  // The second backup is from a master that was cut off. Timeline 4 began with a restore at 500 s.
  const backups = [backupAt(100, 1, 0x10), backupAt(200, 1, 0x30), backupAt(300, 3, 0x40)];
  const histories = new Map([
    [2, UNUSED_TIMELINE],
    [3, '1\t0/20\tno recovery target specified\n'],
    [4, withReplacement('1\t0/18\tbefore 1970-01-01 00:02:00+00\n\n', 3, 500_000)],
    [5, UNUSED_TIMELINE],
  ]);

  for (const [title, name, expected] of [
    ['avoids a backup that a failover has abandoned', isoTime(250_000), ['at100', 3]],
    ['follows the former history for a time before a restore', isoTime(400_000), ['at300', 3]],
    ['avoids the backups of that history afterwards', isoTime(600_000), ['at100', 4]],
    ['skips unused timelines', 'latest', ['at100', 4]],
    ['stays on the timeline of a named backup', 'at200', ['at200', 1]],
  ] as const)
    it(title, () => {
      const { backup, timeline } = planRecovery(name, backups, histories, latestTimeline(backups, histories));
      expect([backup.id, timeline]).to.deep.equal(expected);
    });

  it('ignores a higher timeline that the master does not descend from', () => {
    expect(latestTimeline(backups, histories, [6, 3, 1])).to.equal(3);
  });

  it('refuses a time at which no backup was surely complete', () => {
    expect(() => planRecovery(isoTime(100_500), backups, histories, 4)).to.throw('no backup leads to');
  });
});
