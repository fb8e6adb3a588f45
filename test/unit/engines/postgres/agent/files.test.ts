import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Site } from '../../../../../src/engines/postgres/host/site.js';
import { segmentName } from '../../../../../src/engines/postgres/sql/timeline.js';
import {
  conninfoTo,
  forgetLaterTimelines,
  historyFile,
  reserveTimelines,
  setOffline,
  timelinesIn,
  writeLogin,
} from '../../../../../src/engines/postgres/agent/server/files.js';
import { P, sampleSite, useSites } from '../kit.js';

describe('the files of a server', () => {
  const siteOf = useSites();
  const onTimeline = (server: number, timeline: number, known: readonly number[] = []): Site => {
    const site = siteOf({ server: P(server) });
    mkdirSync(join(site.dataDir, 'pg_wal'));
    writeFileSync(join(site.dataDir, 'pg_wal', segmentName(timeline, 0, 1)), '');
    for (const each of known) writeFileSync(historyFile(site, each), 'true');
    return site;
  };
  /** PostgreSQL takes the first number without a history file. */
  const promote = (site: Site, timeline: number): number => {
    reserveTimelines(site, [P(3), P(1), P(2)]);
    let next = timeline + 1;
    while (timelinesIn(site).withHistory.includes(next)) next += 1;
    return next;
  };

  it('never give two servers the same timeline, whichever timeline they are promoted from', () => {
    const taken = [1, 2, 3].map((server) => [1, 2, 3, 4].map((from) => promote(onTimeline(server, from), from)));
    expect(taken).to.deep.equal([
      [3, 3, 6, 6],
      [4, 4, 4, 7],
      [2, 5, 5, 5],
    ]);
  });

  it('skip a later timeline that the server knows, and keep its history file', () => {
    const site = onTimeline(1, 1, [4]);
    expect([promote(site, 1), readFileSync(historyFile(site, 4), 'utf8')]).to.deep.equal([6, 'true']);
  });

  it('are cleared of history files for timelines that the server has not reached', () => {
    const site = onTimeline(1, 2, [2, 3, 4]);
    forgetLaterTimelines(site, 3);
    expect(timelinesIn(site).withHistory).to.have.members([2, 3]);
  });

  it('are cleared of the WAL of a timeline without a history file, and of the numbers skipped for it', () => {
    const site = onTimeline(1, 1, [2, 3]);
    writeFileSync(join(site.dataDir, 'pg_wal', segmentName(4, 0, 1)), '');
    forgetLaterTimelines(site, 1);
    expect(timelinesIn(site)).to.deep.equal({ withWal: [1], withHistory: [] });
  });

  it('contain each setting once, in quotes', async () => {
    const site = siteOf();
    const file = join(site.dataDir, 'postgresql.auto.conf');
    writeFileSync(file, "# comment\nport = '1'\nport_more = '2'\n");
    await setOffline(site, { port: "a'b\\" });
    expect(readFileSync(file, 'utf8')).to.equal("# comment\nport_more = '2'\nport = 'a''b\\\\'\n");
  });

  it("contain the password in libpq's format, and keep it out of the connection string", async () => {
    const login = { user: "o' host=evil", password: 'a:b\\', tls: null };
    const site = siteOf({ login });
    await writeLogin(site, login.password);
    expect(readFileSync(join(site.workDir, 'pgpass'), 'utf8')).to.equal('*:*:*:*:a\\:b\\\\\n');
    expect(conninfoTo(sampleSite({ login }), P(2)))
      .to.include("host=10.0.0.2 port=5432 user='o\\' host=evil' dbname=postgres passfile=")
      .and.not.include('a:b');
  });
});
