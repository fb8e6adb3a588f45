import { expect } from 'chai';
import { monitorId, serverId, type ServerId } from '../../../sentinel/index.js';
import type { Manifest } from '../../../src/host/lost-and-found/manifest.js';
import { createFakeSupervisor } from '../../kit/monitor/fake-supervisor.js';
import { sampleMonitor, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import type { HttpBed } from '../../kit/monitor/http-bed.js';
import { ts } from './ts-bed.js';
import { useHttpBed } from '../ports/http/use-http-bed.js';
import { manifestOf } from '../host/lost-and-found/sample-manifest.js';

const HOSTS = ['127.0.81.1', '127.0.81.2'] as const;

/** The diverged writes that one monitor has saved, and the server that it is keeping from rejoining. */
interface LostState {
  entries: Manifest[];
  heldBack: ServerId | null;
}

describe('ts lost', () => {
  const bed = useHttpBed({ host: HOSTS[0] });
  let second: HttpBed;
  let lostStates: [LostState, LostState];

  beforeEach(async () => {
    lostStates = [
      { entries: [entryOf('20270115T080000000Z-10.0.0.5-6379', '2027-01-15T08:00:00.000Z')], heldBack: null },
      { entries: [entryOf('20270116T080000000Z-10.0.0.6-6379', '2027-01-16T08:00:00.000Z')], heldBack: null },
    ];
    second = await bed.startOther({ host: HOSTS[1], port: bed.server.port });
    Object.assign(bed.supervisor, supervisorOf(HOSTS[0], lostStates[0]));
    Object.assign(second.supervisor, supervisorOf(HOSTS[1], lostStates[1]));
  });

  const run = (...words: readonly string[]) => ts(['lost', ...words, '--monitor', bed.address]);

  it('list shows the diverged writes of all monitors, newest first', async () => {
    const { exitCode, stdout } = await run('list');
    expect(exitCode).to.equal(0);
    expect(stdout).to.equal(`\
Id                                 On Host     Lost Writes                 Size    Expires
---------------------------------  ----------  --------------------------  ------  ----------
20270116T080000000Z-10.0.0.6-6379  127.0.81.2  2151 bytes, 37 writes, 3 s  41 KB   2027-02-14
20270115T080000000Z-10.0.0.5-6379  127.0.81.1  2151 bytes, 37 writes, 3 s  41 KB   2027-02-14
`);
    const { lost } = JSON.parse((await run('list', '--json')).stdout) as { lost: { id: string; monitor: string }[] };
    expect(lost.map(({ monitor }) => monitor)).to.deep.equal(['127.0.81.2', '127.0.81.1']);
  });

  it('list names the monitors that did not respond, because they may have more diverged writes', async () => {
    await second.server.close();
    const { exitCode, stdout, stderr } = await run('list');
    expect({ exitCode, stderr }).to.deep.equal({
      exitCode: 1,
      stderr: '127.0.81.2 may have more: connection refused\n',
    });
    expect(stdout).to.contain('127.0.81.1').and.not.contain('127.0.81.2');
  });

  it('list reports that there are no diverged writes', async () => {
    for (const lostState of lostStates) lostState.entries = [];
    expect(await run('list')).to.deep.equal({ exitCode: 0, stdout: 'No diverged writes are saved.\n', stderr: '' });
  });

  it('show prints all details, even for an entry on another host', async () => {
    const { stdout } = await run('show', '20270116T080000000Z-10.0.0.6-6379');
    expect(stdout)
      .to.match(/^On host: +127\.0\.81\.2$/m)
      .and.match(/^Directory: +lost-and-found\/telemetry\/2027/m);
    expect(stdout)
      .to.match(/^File: +dump\.rdb, 41000 bytes, sha256 f00$/m)
      .and.match(/^Remark: +something$/m);
  });

  it('show and drop refuse an unknown ID, and name the monitors that did not respond', async () => {
    for (const word of ['show', 'drop']) {
      expect(await run(word, 'nothing')).to.deep.include({
        exitCode: 1,
        stderr:
          'ts: no reachable monitor has diverged writes with ID "nothing" [E_NO_DIVERGED_WRITES]\nSee ts lost list.\n',
      });
    }
    await second.server.close();
    expect((await run('show', 'nothing')).stderr).to.contain('No response from 127.0.81.2.');
  });

  it('drop removes an entry on the host that has it', async () => {
    const { exitCode, stdout } = await run('drop', '20270116T080000000Z-10.0.0.6-6379');
    expect({ exitCode, stdout }).to.deep.equal({
      exitCode: 0,
      stdout: 'Deleted 20270116T080000000Z-10.0.0.6-6379 from 127.0.81.2:26379.\n',
    });
    expect(lostStates.map(({ entries }) => entries.length)).to.deep.equal([1, 0]);
  });

  it('discard needs a confirmation that names the loss', async () => {
    lostStates[1].heldBack = serverId('10.0.0.5:6379');
    const { exitCode, stderr } = await run('discard', '10.0.0.5');
    expect(exitCode).to.equal(1);
    expect(stderr).to.contain('would be destroyed').and.contain('ts lost discard 10.0.0.5 --yes');
    expect(lostStates[1].heldBack).not.to.equal(null);
  });

  it('discard finds the monitor that could not save the diverged writes', async () => {
    lostStates[1].heldBack = serverId('10.0.0.5:6379');
    const { exitCode, stdout, stderr } = await run('discard', '10.0.0.5', '--yes');
    expect({ exitCode, stderr }).to.deep.equal({ exitCode: 0, stderr: '' });
    expect(stdout).to.contain('10.0.0.5:6379 will rejoin as a replica');
    expect(lostStates[1].heldBack).to.equal(null);
  });

  it('discard --dry-run is refused for a server without unsaved writes', async () => {
    expect((await run('discard', '10.0.0.5', '--yes', '--dry-run')).stderr).to.contain(
      'has no unsaved diverged writes',
    );
  });

  it('discard is refused if no monitor is holding the server back', async () => {
    const { exitCode, stderr } = await run('discard', '10.0.0.5', '--yes');
    expect(exitCode).to.equal(1);
    expect(stderr).to.contain('has no diverged writes of 10.0.0.5:6379 that it could not save [E_NO_DIVERGED_WRITES]');
    expect((await run('discard', '10.0.0.9', '--yes')).stderr).to.contain('[E_UNKNOWN_SERVER]');
  });

  it('drop deletes nothing with --dry-run, and reports in JSON whether it did', async () => {
    const drop = async (...args: string[]): Promise<unknown> =>
      JSON.parse((await run('drop', '20270115T080000000Z-10.0.0.5-6379', '--json', ...args)).stdout);
    expect(await drop('--dry-run')).to.include({ done: false });
    expect(lostStates[0].entries).to.have.length(1);
    expect(await drop()).to.include({ done: true });
    expect(lostStates[0].entries).to.have.length(0);
  });
});

function supervisorOf(host: string, lostState: LostState) {
  const snapshot = sampleSnapshot({
    monitors: HOSTS.map((each) => sampleMonitor({ monitor: monitorId(`${each}:26379`), isSelf: each === host })),
  });
  return createFakeSupervisor([snapshot], {
    monitor: monitorId(`${host}:26379`),
    lost: () => ({
      list: async () => lostState.entries,
      drop: async (id) => {
        const left = lostState.entries.filter((entry) => entry.id !== id);
        const isThere = left.length < lostState.entries.length;
        lostState.entries = left;
        return isThere;
      },
    }),
    discardDivergedWrites: (_group, server) => {
      const isThere = lostState.heldBack === server;
      if (isThere) lostState.heldBack = null;
      return isThere;
    },
  });
}

function entryOf(id: string, takenAt: string): Manifest {
  const position = { lineage: 'a', offset: 3151, parent: null };
  return manifestOf(id, {
    taken_at: takenAt,
    position,
    master: { server: '10.0.0.6:6379', position: { ...position, parent: { lineage: 'a', fork_offset: 1000 } } },
    fork: { lineage: 'a', offset: 1000 },
    lost: { bytes: 2151, writes: 37, seconds: 3 },
    files: [{ name: 'dump.rdb', bytes: 41_000, sha256: 'f00' }],
    remarks: ['something'],
  });
}
