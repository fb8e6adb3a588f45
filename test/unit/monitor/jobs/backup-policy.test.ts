import { expect } from 'chai';
import type { GroupSnapshot } from '../../../../sentinel/index.js';
import { DEFAULT_BACKUP_SETTINGS, type BackupSettings } from '../../../../src/config/file/schema.js';
import type { Backup } from '../../../../src/engines/contract/jobs.js';
import {
  backupSummary,
  dueJob,
  expiredBackups,
  knownBackups,
  type BackupFacts,
} from '../../../../src/monitor/jobs/backup-policy.js';
import { EMPTY_REPORT, type BackupReport } from '../../../../src/monitor/jobs/backup-reports.js';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { M } from '../../../kit/worlds/lab.js';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const NOW = 100 * DAY + 12 * HOUR;

/** Taken at noon of that day. */
function on(day: number, change: Partial<Backup> = {}): Backup {
  const startedUnixMs = day * DAY + 12 * HOUR - 1000;
  return {
    id: String(day),
    type: 'full',
    startedUnixMs,
    finishedUnixMs: startedUnixMs,
    bytes: 1,
    problem: null,
    ...change,
  };
}
const verified = (problem: string | null, ...days: number[]) =>
  Object.fromEntries(days.map((day) => [day, { atUnixMs: day * DAY, problem }]));
const FAILED = { attempt: { atUnixMs: NOW, problem: 'no space' } };

function factsOf(
  settings: Partial<BackupSettings>,
  byHost: Record<number, Partial<BackupReport>>,
  more: Partial<BackupFacts> = {},
): BackupFacts {
  const reports = new Map([5, 6, 7].map((n) => [M(n), { ...EMPTY_REPORT, ...byHost[n] }]));
  const all = { ...DEFAULT_BACKUP_SETTINGS, ...settings };
  const backups = knownBackups(more.method ?? 'files', reports);
  return {
    group: 'shop',
    settings: all,
    method: 'files',
    needsMaster: false,
    reports,
    backups,
    nowUnixMs: NOW,
    ...more,
  };
}

describe('the backup schedule', () => {
  const daily = { interval: DAY };
  const cases: readonly (readonly [string, BackupFacts, string, Partial<GroupSnapshot>?])[] = [
    ['starts one backup, on the last replica', factsOf(daily, {}), '7 backup'],
    ['starts one after a gap in the archive', factsOf({}, { 5: { backups: [on(100, { gap: 'a gap' })] } }), '7 backup'],
    ['prefers backup.host', factsOf({ ...daily, host: '10.0.0.5' }, {}), '5 backup'],
    [
      'uses the master if the tool needs it',
      factsOf(daily, {}, { method: 'repository', needsMaster: true }),
      '5 backup',
    ],
    ['moves on from a host that has failed', factsOf(daily, { 7: FAILED }), '6 backup'],
    ['waits after all hosts have failed', factsOf(daily, { 5: FAILED, 6: FAILED, 7: FAILED }), ''],
    ['waits for a host that is busy', factsOf(daily, { 5: { isBusy: true } }), ''],
    ['does nothing without a quorum', factsOf(daily, {}), '', { hasQuorum: false }],
    ['verifies where the backup is', factsOf(daily, { 6: { backups: [on(100)] } }), '6 verify'],
    [
      'verifies only as often as asked',
      factsOf(
        { ...daily, verify_interval: 30 * DAY },
        { 6: { backups: [on(99), on(100)], verifications: verified(null, 99) } },
      ),
      '',
    ],
    [
      'counts the interval from backup.at',
      factsOf({ interval: 2 * DAY, at: 13 * HOUR, verify: false }, { 6: { backups: [on(99)] } }),
      '',
    ],
    ['ignores a backup from the future', factsOf(daily, { 6: { backups: [on(900)] } }), '7 backup'],
  ];
  for (const [title, facts, expected, change] of cases)
    it(title, () => {
      const jobs = [5, 6, 7].flatMap((n) => {
        const job = dueJob(facts, () => sampleSnapshot({ self: M(n), ...change }));
        return job ? `${n} ${job.kind}` : [];
      });
      expect(jobs.join(' ')).to.equal(expected);
    });

  it('reports a backup that is overdue', () => {
    expect(backupSummary(factsOf(daily, { 7: { backups: [on(97)] } }))?.problem).to.contain(
      'has not been backed up since',
    );
  });
});

describe('a verified backup in a repository', () => {
  const checked = (problem: string | null, atUnixMs = NOW, change: Partial<Backup> = {}): Partial<BackupReport> => ({
    backups: [on(100, change)],
    verifications: verified(null, 100),
    archive: { atUnixMs, problem },
  });
  const cases: readonly (readonly [string, Record<number, Partial<BackupReport>>, string | null])[] = [
    ['counts while one host sees the whole archive', { 5: checked('down'), 7: checked(null) }, null],
    ['does not count if no host does', { 7: checked('timed out') }, 'up to now: timed out'],
    ['does not count on an old check', { 7: checked(null, NOW - HOUR) }, 'has not been checked'],
    [
      'does not count if a later listing has missed a gap',
      { 5: checked('a gap', NOW, { gap: 'a gap' }), 7: { ...checked(null), listedUnixMs: NOW } },
      'cannot be restored up to now: a gap',
    ],
  ];
  for (const [title, reports, problem] of cases)
    it(title, () => {
      const summary = backupSummary(factsOf({}, reports, { method: 'repository' }));
      expect(summary?.last_verified_at !== null).to.equal(problem === null);
      expect(String(summary?.problem)).to.contain(String(problem));
    });
});

describe('the retention of backups', () => {
  const backups = [on(1), on(2), on(3), on(4)];
  const repositoryWith = (settings: Partial<BackupSettings>) =>
    factsOf({ keep: 1, ...settings }, { 7: { backups, verifications: verified(null, 1) } }, { method: 'repository' });
  const cases: readonly (readonly [string, BackupFacts, string])[] = [
    ['counts those of all hosts', factsOf({ keep: 2 }, { 6: { backups }, 7: { backups: [on(5)] } }), '1,2,3'],
    ['measures the age from the newest', factsOf({ max_age: 2 * DAY }, { 7: { backups } }), '1'],
    [
      'keeps the last verified one',
      factsOf({ keep: 1 }, { 7: { backups, verifications: verified(null, 1, 2) } }),
      '1,3',
    ],
    ['keeps it in a repository while verifications are scheduled', repositoryWith({ interval: DAY }), '2,3'],
    ['does not let it hold a repository for ever otherwise', repositoryWith({ interval: DAY, verify: false }), '1,2,3'],
    ['removes nothing after a failure', factsOf({ keep: 1 }, { 6: FAILED, 7: { backups } }), ''],
    [
      'lets no bad backup push out a good one',
      factsOf({ keep: 2 }, { 7: { backups, verifications: verified('bad', 2, 3, 4) } }),
      '2',
    ],
    [
      'keeps the data from before a restore for a week',
      factsOf({ keep: 1 }, { 7: { backups: [on(90, { type: 'saved' }), on(98, { type: 'saved' }), on(99)] } }),
      '90',
    ],
    [
      'is left to pgBackRest by default',
      factsOf({}, { 7: { backups: Array.from({ length: 20 }, (_, day) => on(day)) } }, { method: 'repository' }),
      '',
    ],
  ];
  for (const [title, facts, expected] of cases)
    it(title, () => void expect(expiredBackups(facts).join()).to.equal(expected));
});
