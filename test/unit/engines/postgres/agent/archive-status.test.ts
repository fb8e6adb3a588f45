import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import {
  inheritBacklog,
  markedAs,
  saveProgress,
  setMarkers,
} from '../../../../../src/engines/postgres/agent/server/archive-status.js';
import { archiveGapFile } from '../../../../../src/engines/postgres/host/site.js';
import { historyName, segmentName } from '../../../../../src/engines/postgres/sql/timeline.js';
import { readOrEmpty } from '../../../../../src/platform/files/optional-file.js';
import { factsOf, useSites } from '../kit.js';

const W = (timeline: number, segment: number): string => segmentName(timeline, segment * 2 ** 24, 2 ** 24);
const HISTORY = historyName(2);
/** Timeline 2 forked in segment 5. The last file is recycled, and has no WAL yet. */
const FILES = [W(1, 3), W(1, 4), W(1, 5), HISTORY, W(2, 5), W(2, 6), W(2, 7)];
const COMPLETE = [W(1, 3), W(1, 4), HISTORY, W(2, 5)];

describe('the WAL that a standby queues for the archive before its promotion', () => {
  const siteOf = useSites();

  async function inherit(segment: string, { file = segment, received = '0/6000100', ready = [] as string[] } = {}) {
    const site = siteOf();
    mkdirSync(join(site.dataDir, 'pg_wal/archive_status'), { recursive: true });
    for (const name of FILES) {
      writeFileSync(join(site.dataDir, 'pg_wal', name), '');
      setMarkers(site, name, [ready.includes(name) ? 'ready' : 'done']);
    }
    if (segment !== '') await saveProgress(site, { file, segment });
    inheritBacklog(site, factsOf({ is_standby: true, received, replayed: '0/5000100' }));
    const queued = markedAs(site, 'ready').toSorted();
    expect(markedAs(site, 'inherited')).to.have.members(queued);
    expect([...queued, ...markedAs(site, 'done')]).to.have.members(FILES);
    return { queued, gap: readOrEmpty(archiveGapFile(site)) };
  }

  const cases: readonly (readonly [string, Parameters<typeof inherit>, readonly string[]])[] = [
    ['is nothing if the master has kept up', [W(2, 6)], []],
    ['includes a segment that has just ended', [W(2, 6), { received: '0/7000000' }], [W(2, 6)]],
    ['spans timelines, without the incomplete segment at the fork', [W(1, 4)], COMPLETE.slice(1)],
    ['may begin with a history file', [W(2, 5), { file: HISTORY }], [HISTORY, W(2, 5)]],
    ['is all of it if the progress is unknown', [''], COMPLETE],
    ['includes its own queue from a time as master', [W(2, 6), { ready: [W(1, 3)] }], [W(1, 3)]],
  ];
  for (const [title, given, queued] of cases)
    it(title, async () => void expect(await inherit(...given)).to.deep.equal({ queued, gap: '' }));

  it('is all that PostgreSQL will offer of the past, even of segments that were left without a marker', async () => {
    const site = siteOf();
    mkdirSync(join(site.dataDir, 'pg_wal/archive_status'), { recursive: true });
    for (const name of FILES) writeFileSync(join(site.dataDir, 'pg_wal', name), '');
    await saveProgress(site, { file: W(1, 4), segment: W(1, 4) });
    inheritBacklog(site, factsOf({ is_standby: true, received: '0/6000100', replayed: '0/6000100' }));
    expect(markedAs(site, 'ready')).to.have.members(COMPLETE.slice(1));
    expect(markedAs(site, 'done')).to.have.members([W(1, 3), W(1, 5)]);
  });

  it('leaves a gap on record if the oldest segment is gone', async () => {
    expect(await inherit(W(1, 2))).to.deep.equal({ queued: COMPLETE, gap: W(1, 2) });
  });
});
