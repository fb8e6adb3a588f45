import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Member } from 'quorate-client';
import { readProcStat } from '../../../src/platform/processes/proc-stat.js';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { Work } from '../../kit/fleet/work.js';
import { waitFor } from '../../kit/wait-for.js';

describe('application groups', () => {
  let fleet: Fleet;
  let work: Work;
  const running: Awaited<ReturnType<Fleet['run']>>[] = [];
  before(async () => {
    fleet = new Fleet();
    await fleet.startMonitors(fleet.profile('leader-standby'));
  });
  beforeEach(() => void (work = new Work(fleet, `work-${Date.now()}`)));
  afterEach(() => Promise.all(running.splice(0).map((each) => each.stop(3000))));
  explainFailures(() => fleet);
  after(() => fleet.close());

  async function startPair(words: (n: number) => readonly string[]) {
    running.push(await fleet.run(1, 'primary', ...words(1)));
    const first = await work.after(0);
    running.push(await fleet.run(2, 'primary', ...words(2)));
    expect(await fleet.settle('primary')).to.equal(1);
    return first;
  }
  const plain = (n: number) => ['--', ...work.command(n)];

  /** `timeout` puts the work into a process group of its own. */
  const scripted = (n: number) => ['--', 'sh', '-c', 'timeout 2m "$@"; echo finished', 'job', ...work.command(n)];

  it('kill every process of a script in a switchover @long', async () => {
    const first = await startPair(scripted);
    await fleet.order(3, 'switchover', '--group', 'primary');
    await work.after(first.token);
    expect(readProcStat(first.pid)).to.equal(null);
    await fleet.order(3, 'switchover', '--group', 'primary');
    expect(work.refused()).to.deep.equal([]);
  });

  it('keep the first program as leader, and elect another when it is killed', async () => {
    const first = await startPair(plain);
    await fleet.shows(3, 'primary', /\.5 leader \.5 \.6 ok.*\n\.6 standby \.5 - ok/);
    const pings = (path: string) => Promise.all(HOSTS.map((n) => fleet.get(n, `/v2/ping/net/primary/${path}`)));
    expect(await pings('')).to.deep.equal(['ok 200', 'standby 200', 'down 503']);
    expect(await pings('se/')).to.deep.equal(['ok 200', 'standby 503', 'down 503']);
    process.kill(first.pid, 'SIGKILL');
    expect(await running[0]?.ended()).to.equal(137);
    expect((await work.after(first.token)).host).to.equal(fleet.address(2));
    await running[0]?.restart();
    expect(await fleet.settle('primary')).to.equal(2);
    expect(work.refused()).to.deep.equal([]);
  });

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    it(`stop the program before another one leads, after ${signal} to ts run${signal === 'SIGKILL' ? ' @long' : ''}`, async () => {
      const first = await startPair(scripted);
      running[0]?.kill(signal);
      await work.after(first.token);
      running[0]?.kill('SIGCONT');
      await running[0]?.restart();
      expect(await fleet.settle('primary')).to.equal(2);
      expect(work.refused()).to.deep.equal([]);
    });
  }

  const url = (n: number) => `http://${fleet.address(n)}:9100/`;
  const hook = (n: number): string => {
    const file = join(fleet.home(n), 'hook');
    writeFileSync(file, `#!/bin/sh\ncurl -sf --noproxy '*' -d "{\\"token\\": $QUORATE_TOKEN}" ${url(n)}\n`, {
      mode: 0o755,
    });
    return file;
  };
  const MANNERS = {
    '--standby': { words: () => [], processes: 3 },
    '--signal': { words: () => ['USR2'], processes: 3 },
    '--hook': { words: (n: number) => [hook(n)], processes: 2 },
    '--url': { words: (n: number) => [url(n)], processes: 2 },
  };
  for (const [option, { words, processes }] of Object.entries(MANNERS)) {
    it(`notify a standby of a switchover and back, with ${option} @long`, async () => {
      let last = await startPair((n) => [option, ...words(n), '--health', url(n), '--', ...work.command(n, 9100)]);
      for (const next of [2, 1]) {
        await waitFor('the standby', async () => (await fetch(url(next))).ok);
        await fleet.order(3, 'switchover', '--group', 'primary');
        last = await work.after(last.token);
        expect(last.host).to.equal(fleet.address(next));
      }
      expect(work.refused()).to.deep.equal([]);
      expect(new Set(work.pieces().map(({ pid }) => pid)).size).to.equal(processes);
    });
  }

  it('are ok only while the health check of the leader works @long', async () => {
    const gate = `${work.file}.gate`;
    const slow = ['sh', '-c', `until [ -e ${gate} ]; do sleep 0.1; done; exec "$@"`, 'slow'];
    running.push(await fleet.run(1, 'primary', '--health', url(1), '--', ...slow, ...work.command(1, 9100)));
    await fleet.shows(3, 'primary', /\.5 leader .* not ready/);
    running.push(await fleet.run(2, 'primary', ...plain(2)));
    await fleet.shows(1, 'primary', /^no-writes[^]*\.5 leader \.5 \.6 not ready.*\n\.6 standby \.5 - ok/);
    expect(await fleet.get(1, '/v2/ping/net/primary/se/')).to.equal('down 503');
    writeFileSync(gate, '');
    expect(await fleet.settle('primary')).to.equal(1);
    expect(await fleet.get(1, '/v2/ping/net/primary/se/')).to.equal('ok 200');
  });

  it('run a job once for each slot, also for those that fall into a failover @long', async () => {
    // The third run hangs, so that the failure is known to interrupt it.
    const script = `echo "$0 $QUORATE_TOKEN 0 $QUORATE_SLOT" >> ${work.file}; [ $(wc -l < ${work.file}) != 3 ] || sleep 600`;
    await startPair((n) => ['--cron', '* * * * * *', '--', 'sh', '-c', script, String(n)]);
    const slots = () => [...(readFileSync(work.file, 'utf8').match(/\S+Z/g) ?? [])];
    await waitFor('the third run', () => slots().length >= 3);
    running[0]?.kill('SIGSTOP');
    await waitFor('further runs', () => slots().length >= 7).finally(() => running[0]?.kill('SIGKILL'));
    const times = slots().map((slot) => Date.parse(slot));
    expect(times).to.deep.equal(times.map((_, index) => Math.min(...times) + 1000 * index));
    expect(fleet.log(2, 'primary')).to.include(`the run of ${slots()[2]} may not have finished, and is not repeated`);
  });

  it('reject a second program on a host, a duplicate name and a different role, and report differing files @long', async () => {
    const files = ['--fingerprint', fleet.configFile(1), 'app.conf'];
    for (const n of [1, 2]) writeFileSync(join(fleet.home(n), 'app.conf'), 'a');
    await startPair((n) => ['--name', `poller-${n}`, '--role', 'primary', ...files, ...plain(n)]);
    const refusal = async (n: number, group: string, ...words: string[]) =>
      (await fleet.ts(n, 'run', '--group', group, ...words, '--', 'true')).said;
    expect(await refusal(1, 'primary')).to.include('another program on this host is already a member');
    expect(await refusal(3, 'alerts', '--name', 'poller-1')).to.include('both have the name poller-1');
    await running.pop()?.stop(3000);
    expect(await refusal(2, 'primary', '--name', 'x', '--role', 'alert')).to.include(
      'poller-1 has the role primary, but x has the role alert',
    );
    writeFileSync(join(fleet.home(2), 'app.conf'), 'b');
    running.push(await fleet.run(2, 'primary', '--role', 'primary', ...files, ...plain(2)));
    await fleet.shows(
      3,
      'primary',
      /^degraded[^]*differ in app.conf \(.5:9100 has ca978112ca1b, .6:9100 has 3e23e8160039\)\. /,
    );
  });

  it('give a client program a higher token each time, and none without a majority', async () => {
    const tokens: number[] = [];
    const join2 = () =>
      new Member({ socket: join(fleet.home(2), 'quorate/alerts.sock'), onLeader: (token) => void tokens.push(token) });
    const first = join2();
    await waitFor('a token', () => first.token !== null);
    await first.leave();
    const second = join2();
    try {
      await waitFor('a token', () => second.token !== null);
      expect(await first.replaceCheckpoint(null, 'late').catch(String)).to.include('is not the leader');
      for (const n of [1, 3]) fleet.monitors.get(n)?.kill('SIGSTOP');
      await waitFor('the end of the lease', () => second.token === null);
    } finally {
      for (const n of [1, 3]) fleet.monitors.get(n)?.kill('SIGCONT');
      await second.leave();
    }
    expect(tokens[1]).to.be.above(tokens[0] ?? Number.NaN);
  });

  it('pin each client to one process behind HAProxy, until it exits @long', async () => {
    await startPair((n) => ['--url', url(n), '--', ...work.command(n, 9100)]);
    const file = join(fleet.dir, 'haproxy.cfg');
    const printed = (await fleet.ts(1, 'print', 'haproxy', '--bind', fleet.address(4))).said;
    writeFileSync(file, printed.replace(/^ +(?:user|group|chroot) .*\n/gm, ''));
    const haproxy = await fleet.start(4, 'haproxy', ['/usr/sbin/haproxy', '-db', '-f', file]);
    const ask = async (port: number, client = 1) => {
      const page = await fleet.curl(4, '--interface', `127.0.5.${100 + client}`, `http://${fleet.address(4)}:${port}/`);
      return page.split(' ')[0];
    };
    const askOften = async (port: number, client?: number) =>
      [...new Set(await Promise.all([1, 2, 3, 4].map(() => ask(port, client))))].join();
    await waitFor('the leader', async () => (await askOften(5000)) === fleet.address(1));
    const hosts = [await ask(5001, 1), await ask(5001, 2)];
    expect(hosts).to.have.members([fleet.address(1), fleet.address(2)]);
    expect([await askOften(5001, 1), await askOften(5001, 2)]).to.deep.equal(hosts);
    const check = await fleet.order(1, 'check', 'access', `${fleet.address(4)}:5000`, '--group', 'primary');
    expect(check).to.include(`responds like the leader ${fleet.address(1)}:9100`);
    await running[0]?.stop(3000);
    for (const [port, client] of [
      [5000, 1],
      [5001, 1],
      [5001, 2],
    ] as const)
      await waitFor('the other process', async () => (await askOften(port, client)) === fleet.address(2));
    await haproxy.stop(1000);
  });
});
