import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Bed } from '../../kit/process/bed.js';
import { GROUP } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a redis.conf that another program changes', () => {
  let bed: Bed;

  const fileOf = (n: number): string => join(bed.server(n).dir, 'redis.conf');
  const textOf = (n: number): string => readFileSync(fileOf(n), 'utf8');
  const awaitEnd = (n: number, line: string) =>
    waitFor(`"${line}" at the end of the file of server ${n}`, async () => textOf(n).endsWith(`\n${line}\n`));
  const WITHHOLDING = 'repl-diskless-sync-delay 2147483647';

  /** What the server has started with, before any monitor can change it. */
  async function restarted(n: number): Promise<string> {
    for (const each of [1, 2, 3]) bed.monitor(each).kill('SIGSTOP');
    await bed.server(n).restart();
    const asked = [['ROLE'], ['SET', 'key', 'x'], ['CONFIG', 'GET', 'repl-diskless-sync-delay']];
    const replies = await Promise.all(asked.map((words) => bed.server(n).cli(...words)));
    for (const each of [1, 2, 3]) bed.monitor(each).kill('SIGCONT');
    return replies.join('\n');
  }

  before(async () => {
    bed = new Bed();
    await bed.start();
  });
  beforeEach(() => bed.recover());
  after(() => bed.close());

  it('starts fenced after a manual CONFIG REWRITE, and keeps the edits that the server has not loaded', async () => {
    await bed.redis(1, 'CONFIG', 'REWRITE');
    appendFileSync(fileOf(1), 'slowlog-max-len 200\nmin-replicas-max-lag 0\nrepl-diskless-sync-delay 0');
    await awaitEnd(1, WITHHOLDING);
    await waitFor('a log line', async () => bed.log(1).includes('repaired the configuration file'));
    expect(await restarted(1)).to.match(/^master.*NOREPLICAS.*2147483647$/s);
    expect(await bed.server(1).cli('CONFIG', 'GET', 'slowlog-max-len')).to.include('200');
  });

  it('keeps all save points that CONFIG REWRITE has put after the include', async () => {
    const points = '3600 1 300 100 60 10000';
    await bed.redis(2, 'CONFIG', 'SET', 'save', points);
    await bed.redis(2, 'CONFIG', 'REWRITE');
    await waitFor('the save points', async () => textOf(2).includes(`\nsave ${points}\n`));
    await restarted(2);
    expect(await bed.server(2).cli('CONFIG', 'GET', 'save')).to.equal(`save\n${points}`);
  });

  it('is reported while it includes a file that is missing', async () => {
    const included = join(bed.dir, 'more.conf');
    appendFileSync(fileOf(2), `include ${included}\n`);
    await bed.waitForStatus(2, /^misconfigured$/, 1);
    expect((await bed.document(1)).notes.map(({ text }) => text).join()).to.include('would not start again');
    writeFileSync(included, 'min-slaves-to-write 1\n');
    await bed.waitForStatus(2, /^ok$/, 1);
    await awaitEnd(2, 'min-replicas-to-write 1000000');
  });

  it('gets its role and its fence back after a template has replaced it', async () => {
    const template = textOf(2).replace(/^(?:include|replicaof|min-replicas|repl-diskless).*\n/gm, '');
    await bed.server(1).kill('SIGKILL');
    const master = await bed.waitForSuccessor(1, [2]);
    const replica = 5 - master;
    await waitFor('the other replica', async () => textOf(replica).includes(`replicaof ${bed.address(master)} `));
    for (const n of [master, replica]) {
      const own = template.replaceAll(bed.server(2).dir, bed.server(n).dir).replaceAll(bed.address(2), bed.address(n));
      writeFileSync(fileOf(n), `${own}replicaof ${bed.address(1)} 6379\n`);
    }
    await awaitEnd(master, WITHHOLDING);
    await awaitEnd(replica, 'min-replicas-to-write 1000000');
    expect(textOf(replica)).to.include(`replicaof ${bed.address(master)} 6379`);
    expect(await restarted(master)).to.match(/^master.*NOREPLICAS.*2147483647$/s);
  });

  it('still starts, in its role, after a switchover and a manual rewrite, with a user in an included file', async () => {
    for (const n of [1, 2, 3]) {
      await bed.redis(n, 'ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '+@all');
      writeFileSync(join(bed.server(n).dir, 'users.inc'), 'user app on >secret ~* +@all\n');
      appendFileSync(fileOf(n), `include ${bed.server(n).dir}/*.inc\n`);
    }
    const isMarked = async (n: number) =>
      (await bed.server(n).cli('CONFIG', 'GET', 'proc-title-*')).includes('no CONFIG');
    for (const n of [1, 2, 3]) await waitFor('the mark', () => isMarked(n));
    for (const n of [1, 2, 3]) await bed.redis(n, 'CONFIG', 'RESETSTAT');
    await bed.operator(1, 'SENTINEL', 'FAILOVER', GROUP);
    const master = await bed.waitForSuccessor(1, [1, 2, 3]);
    await awaitEnd(1, `replicaof ${bed.address(master)} 6379`);
    await waitFor('the role of the master', async () => textOf(master).includes('\nreplicaof no one\n'));
    for (const n of [1, 2, 3])
      expect(await bed.server(n).cli('INFO', 'commandstats')).not.to.match(/rewrite:calls=[1-9]/);
    await bed.redis(1, 'CONFIG', 'REWRITE');
    await waitFor('the repair', async () => textOf(1).includes('# An included file has this too: user app '));
    expect(await restarted(1)).to.match(/^slave/);
    expect(await restarted(master)).to.match(/^master.*NOREPLICAS.*2147483647$/s);
  });

  describe('or a change at run time', () => {
    it('shows in a switchover and in the status if a replica lacks a new user @long', async () => {
      await bed.redis(1, 'ACL', 'SETUSER', 'late', 'on', '>secret');
      const { stdout, stderr } = await bed.ts(1, 'switchover', bed.address(2), '--dry-run');
      expect(stdout + stderr).to.match(/lacks the master's user late|not promotable|cannot be promoted/);
      await bed.waitForStatus(2, /^not promotable$/, 3);
      await bed.redis(1, 'ACL', 'DELUSER', 'late');
    });

    it('hides a replica from Sentinel clients if it says replica-announced no', async () => {
      await bed.redis(2, 'CONFIG', 'SET', 'replica-announced', 'no');
      const listed = async () => String(await bed.operator(1, 'SENTINEL', 'REPLICAS', GROUP));
      await waitFor('a list without it', async () => !(await listed()).includes(bed.address(2)));
      expect(await listed()).to.include(bed.address(3));
    });
  });
});
