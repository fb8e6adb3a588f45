import { existsSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { Volumes } from '../../kit/fleet/volumes.js';
import { waitFor } from '../../kit/wait-for.js';

const GROUP = 'volume';

describe('a pair of shared volumes with the engine command', () => {
  let fleet: Fleet;
  let volumes: Volumes;
  let watch: NodeJS.Timeout;
  let doubles = 0;
  const agents: Awaited<ReturnType<Fleet['run']>>[] = [];
  /** A test can put its own lines before the check of a host. */
  const trap = (n: number): string => join(fleet.home(n), 'trap');
  const promoter = (n: number): string => join(fleet.dir, `promote-${n}`);
  /** While this file exists, `follow` takes longer than the interval between probes. */
  const slow = (): string => join(fleet.dir, 'slow');

  before(async () => {
    volumes = new Volumes((fleet = new Fleet()));
    const command = volumes.group['command'] as Record<string, string[]>;
    const preceded = (verb: string, code: string) => ['sh', '-c', `${code} exec "$@"`, verb, ...(command[verb] ?? [])];
    await fleet.startMonitors((n) => {
      const check = preceded('check', `[ ! -e ${trap(n)} ] || . ${trap(n)};`);
      const [program = '', ...words] = command['promote'] ?? [];
      symlinkSync(program, promoter(n));
      const reinit = preceded('follow', `sleep 5.2 && rm ${volumes.path(n, 'stray')} &&`);
      const follow = preceded('follow', `[ ! -e ${slow()} ] || sleep 0.6;`);
      const programs = { ...command, check, follow, reinit, promote: [promoter(n), ...words], timeout: '5s' };
      return [{ ...volumes.group, virtual_addresses: [], command: programs }];
    });
    for (const n of [1, 2]) agents.push(await fleet.run(n, GROUP));
    watch = setInterval(() => (doubles += Number(volumes.exported().length > 1 && volumes.exported().length > 1)), 2);
  });
  afterEach(() => expect(doubles, 'moments with two exports').to.equal(0));
  explainFailures(() => fleet);
  after(() => (clearInterval(watch), fleet.close()));

  const served = async (): Promise<number> => {
    const master = await fleet.settle(GROUP);
    await waitFor('the export', () => volumes.exported().join() === String(master));
    return master;
  };

  it('switches over without losing the last file', async () => {
    expect(await served()).to.equal(1);
    expect(volumes.write('last')).to.equal(true);
    await fleet.order(3, 'failover');
    expect(await served()).to.equal(2);
    expect(existsSync(volumes.path(2, 'export', 'last'))).to.equal(true);
  });

  it('rebuilds a replica with a program that may exceed the timeout of the others @long', async () => {
    const replica = 3 - (await served());
    writeFileSync(volumes.path(replica, 'stray'), '');
    expect(await fleet.ts(1, 'reinit', fleet.address(replica), '--yes')).to.include({ code: 0 });
    expect(existsSync(volumes.path(replica, 'stray'))).to.equal(false);
  });

  it('fails over when the check fails, and lets the old master rejoin', async () => {
    const old = await served();
    renameSync(volumes.path(old, 'data'), volumes.path(old, 'away'));
    await waitFor('the other export', () => volumes.exported().join() === String(3 - old));
    renameSync(volumes.path(old, 'away'), volumes.path(old, 'data'));
    expect(await served()).to.equal(3 - old);
  });

  it('lets a slow follow finish on a server that claims to be the master', async () => {
    const master = await served();
    const follows = volumes.path(3 - master, 'follows');
    writeFileSync(slow(), '');
    rmSync(follows);
    await waitFor('the demotion', () => existsSync(follows)).finally(() => rmSync(slow()));
    expect(await served()).to.equal(master);
  });

  it('is fenced by its agent when the monitor is dead', async () => {
    const old = await served();
    fleet.monitors.get(old)?.kill('SIGKILL');
    await waitFor('the other export', () => volumes.exported().join() === String(3 - old));
    await fleet.monitors.get(old)?.restart();
    expect(await served()).to.equal(3 - old);
  });

  for (const [what, line, said] of [
    ['hangs', 'sleep 60', /timed out after 5000 ms/],
    ['prints nonsense', 'echo fine; exit', /its check prints "fine"/],
  ] as const) {
    it(`reports it and changes nothing when a check ${what} @long`, async () => {
      const master = await served();
      writeFileSync(trap(master), line);
      await fleet.shows(3, GROUP, new RegExp(`bad script[^]*${said.source}`));
      expect(volumes.exported()).to.deep.equal([master]);
      rmSync(trap(master));
      expect(await served()).to.equal(master);
    });
  }

  it('shows a replica as not promotable while one of its programs is missing @long', async () => {
    const missing = promoter(3 - (await served()));
    renameSync(missing, `${missing}.away`);
    await fleet.shows(3, GROUP, /not promotable[^]*its promote program, .* does not exist/);
    expect((await fleet.ts(3, 'failover')).code).to.not.equal(0);
    renameSync(`${missing}.away`, missing);
  });

  it('does not promote a replica that its agent has never seen linked @long', async () => {
    const master = await served();
    const check = { role: 'replica', writable: false, follows: `${fleet.address(master)}:2049`, linked: false };
    writeFileSync(trap(3 - master), `echo '${JSON.stringify(check)}'; exit`);
    await agents[2 - master]?.stop(3000);
    await agents[2 - master]?.restart();
    await waitFor('the exclusion', async () => (await fleet.ts(3, 'why', '--json')).said.includes('unknown-age'));
    expect((await fleet.ts(3, 'failover')).code).to.not.equal(0);
    rmSync(trap(3 - master));
    expect(await served()).to.equal(master);
  });

  it('does not promote a replica that has lost its copy since it was linked', async () => {
    const master = await served();
    const check = { role: 'replica', writable: false, follows: `${fleet.address(master)}:2049`, linked: false };
    writeFileSync(trap(3 - master), `echo '${JSON.stringify({ ...check, incomplete: true })}'; exit`);
    // Any monitor may be the one that decides.
    for (const n of HOSTS)
      await waitFor('the exclusion', async () => (await fleet.ts(n, 'why', '--json')).said.includes('never-synced'));
    expect((await fleet.ts(3, 'failover')).code).to.not.equal(0);
    rmSync(trap(3 - master));
    expect(await served()).to.equal(master);
  });

  it('is fenced by an agent that is started while the monitor is dead @long', async () => {
    const old = await served();
    // Nothing fences the server until the agent runs, which may take longer than the lease. So the failover is held back.
    fleet.monitors.get(3 - old)?.kill('SIGSTOP');
    try {
      for (const each of [fleet.monitors.get(old), agents[old - 1]]) each?.kill('SIGKILL');
      await agents[old - 1]?.ended();
      await agents[old - 1]?.restart();
      await waitFor('the fence', () => volumes.exported().length === 0);
    } finally {
      fleet.monitors.get(3 - old)?.kill('SIGCONT');
    }
    await waitFor('the other export', () => volumes.exported().join() === String(3 - old));
    await fleet.monitors.get(old)?.restart();
  });

  it('is replaced when its check is broken and its monitor is restarted @long', async () => {
    const old = await served();
    writeFileSync(trap(old), 'echo fine; exit');
    await fleet.shows(3, GROUP, /bad script/);
    await fleet.monitors.get(old)?.stop(3000);
    await fleet.monitors.get(old)?.restart();
    await waitFor('the other export', () => volumes.exported().join() === String(3 - old));
    rmSync(trap(old));
  });

  it('keeps serving while its agent restarts @long', async () => {
    const master = await served();
    await agents[master - 1]?.stop(3000);
    await fleet.shows(3, GROUP, /no agent[^]*systemctl restart quorate-command@volume/);
    expect(volumes.exported()).to.deep.equal([master]);
    await agents[master - 1]?.restart();
    expect(await served()).to.equal(master);
  });
});
