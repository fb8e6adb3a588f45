import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { warningsOn } from '../../kit/lab/hosts/ts-command.js';
import { openPostgresLab, type Files, type PostgresLab } from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, replaced } from '../../kit/lab/postgres/use-postgres-lab.js';

describe('misconfigured PostgreSQL hosts', () => {
  let lab: PostgresLab;
  const mounts: string[] = [];

  afterEach(function () {
    if (this.currentTest?.state === 'failed') process.stderr.write(`${lab.logTail()}\n`);
    for (const mount of mounts.splice(0)) runTool('umount', ['--lazy', mount]);
    lab.close();
  });

  const settingsOf = ({ server }: Files): string => {
    const files = [server.hbaFile, join(server.dataDir, 'postgresql.auto.conf')];
    return `${createHash('sha256')
      .update(files.map((file) => readFileSync(file)).join())
      .digest('hex')} ${readdirSync(server.dataDir).join()}`;
  };

  it('another database and a directory with other files are reported, and are not touched until they are emptied', async () => {
    let before = '';
    lab = await openPostgresLab({
      prepare: async ([, second, third]) => {
        if (second === undefined || third === undefined) return;
        await second.server.create(second.inside);
        before = settingsOf(second);
        writeFileSync(join(third.server.dataDir, 'notes.txt'), 'mine');
      },
    });
    const [first, second, third] = [lab.host(1), lab.host(2), lab.host(3)];
    await lab.shows(
      first,
      /10.77.0.2:5432: it belongs to a different cluster than 10.77.0.1:5432.*10.77.0.3:5432: \S+ is not empty, but contains no database/,
    );
    expect(await warningsOn(second)).to.include('belongs to a different cluster than 10.77.0.1:5432');
    expect(await warningsOn(third)).to.include('is not empty, but contains no database');
    await lab.writers.start('beside', { on: 1, servers: lab.servers.slice(0, 1) });
    const { endedMs: sinceMs } = await lab.writers.acknowledged('beside');
    await lab.writers.acknowledged('beside', ({ endedMs }) => endedMs > sinceMs + 3000);
    expect(settingsOf(second)).to.equal(before);
    expect(readdirSync(third.server.dataDir)).to.deep.equal(['notes.txt']);
    rmSync(join(third.server.dataDir, 'notes.txt'));
    await lab.wipe(second);
    await second.agent.restart();
    await lab.settle();
    // The first server has served all the time.
    const { total, acknowledged } = await lab.report();
    expect(acknowledged).to.equal(total);
  });

  it('a server that may not be restarted is left running, and the table says what it needs', async () => {
    lab = await openPostgresLab({ postgres: { allow_restart: false } });
    const first = lab.host(1);
    const [pid] = first.server.pids();
    await lab.shows(first, /It needs a restart for listen_addresses, wal_log_hints.*allow_restart/);
    expect(await warningsOn(first)).to.match(
      /wal_log_hints = on \(without it an old master cannot be rewound.*restart it afterwards/,
    );
    expect(first.server.pids()[0]).to.equal(pid);
    await first.server.run(
      ['pg_ctl', 'restart', '-s', '-D', first.server.dataDir, '-l', first.server.logFile],
      first.inside,
    );
    await lab.settle();
  });

  it('a missing login of the agent, logical slots, a missing extension and missing rules are reported', async () => {
    let rules = '';
    lab = await openPostgresLab({
      lines: ['wal_level = logical'],
      prepare: async ([first]) => {
        if (first === undefined) return;
        await first.server.sql("select pg_create_logical_replication_slot('feed', 'pgoutput')", APP);
        await first.server.sql(
          "create extension citext schema public; update pg_extension set extname = 'elsewhere' where extname = 'citext'",
          APP,
        );
        rules = `${readFileSync(first.server.hbaFile, 'utf8')}host shop shop 10.9.0.0/16 scram-sha-256\n`;
        writeFileSync(first.server.hbaFile, 'local all all reject\n');
        await first.server.run(['pg_ctl', 'reload', '-D', first.server.dataDir]);
      },
    });
    const first = lab.host(1);
    await lab.shows(first, /its agent cannot log in .*local all postgres peer/);
    writeFileSync(first.server.hbaFile, rules);
    await first.server.run(['pg_ctl', 'reload', '-D', first.server.dataDir]);
    await lab.shows(first, /(not promotable.*){2}host shop shop 10.9.0.0/, 60_000);
    expect(await warningsOn(first)).to.include('has logical slots that a failover would lose: feed');
    expect(await warningsOn(lab.host(2)))
      .to.include('is missing the files of installed extensions: elsewhere')
      .and.include('would reject clients that 10.77.0.1:5432 accepts: host shop shop 10.9.0.0');
  });

  it('a master whose disk is full is replaced, and comes back when there is space', async () => {
    lab = await openPostgresLab({
      lines: ['max_wal_size = 48MB', 'min_wal_size = 32MB'],
      prepare: async ([first]) => {
        if (first === undefined) return;
        const { home, dataDir } = first.server;
        await first.server.run(['pg_ctl', 'stop', '-D', dataDir]);
        runTool('cp', ['-a', home, `${home}.copy`]);
        runTool('mount', ['-t', 'tmpfs', '-o', 'size=400m', 'tmpfs', home]);
        mounts.push(home);
        runTool('cp', ['-aT', `${home}.copy`, home]);
        await first.server.start(first.inside);
      },
    });
    const master = await lab.settle();
    await lab.startWriters(master, { isHostile: true });
    const filler = join(master.server.home, 'filler');
    const sinceMs = lab.noteLapse(master);
    runTool('sh', ['-c', `cat /dev/zero > ${filler}; true`]);
    lab.untilRepaired(() => rmSync(filler));
    const { next } = await replaced(lab, master, sinceMs);
    expect(await warningsOn(master)).to.match(/low on disk space|is not running/);
    const nowMs = sharedNowMs();
    await lab.writers.acknowledged('following', ({ server, endedMs }) => server === next.name && endedMs > nowMs);
    await expectSound(lab);
  });
});
