import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { StatusDocument } from '../../../src/api/status.js';
import type { UpgradeDocument } from '../../../src/api/upgrade.js';
import { readVersion } from '../../../src/platform/files/package-file.js';
import { LEVELS } from '../../../src/platform/version.js';
import { countLostWrites, type Writer } from '../../../tools/local-hosts/writer/writer.js';
import { buildNextRelease, NEXT_LEVEL } from '../../kit/next-release.js';
import { Bed } from '../../kit/process/bed.js';
import { runToEnd } from '../../kit/process/programs.js';
import { failedWritesDuring } from '../../kit/process/strict-writer.js';
import { waitFor } from '../../kit/wait-for.js';

const HOSTS = [1, 2, 3];
const LEVEL = LEVELS.newest;
/** A restarted monitor must get its lease within a tenth of this, even on a busy machine. */
const GROUP = { down_after: '5s', lease: '30s' };

describe('a rolling upgrade', () => {
  let bed: Bed;
  let writer: Writer;
  const versions = { old: '', new: '' };
  type Build = keyof typeof versions;

  before(async () => {
    bed = new Bed();
    versions.old = await readVersion();
    versions.new = await buildNextRelease(join(bed.dir, 'next'));
    await bed.start({ group: GROUP });
    await waitFor('the first revision', async () => (await upgrade(1)).feature_level === LEVEL);
    // The dialler is the lower address, so the monitor of this master has to wait until the others reach it.
    expect((await bed.ts(1, 'switchover', bed.address(3))).code).to.equal(0);
    await bed.settle();
    writer = bed.writer();
  });
  after(() => bed.close());

  const upgrade = async (n: number) => JSON.parse((await bed.ts(n, 'upgrade', '--json')).stdout) as UpgradeDocument;
  const read = (n: number, name: string): string => readFileSync(join(bed.dataDir(n), name), 'utf8');
  const programOf = (build: Build): string => (build === 'old' ? 'quorated' : join(bed.dir, 'next/bin/quorated'));
  const start = (n: number, build: Build) => bed.launch(n, programOf(build), ['--config', bed.configFile(n)]);
  const stop = async (n: number): Promise<void> => {
    bed.monitor(n).kill('SIGUSR2');
    expect(await bed.monitor(n).ended()).to.equal(0);
  };
  const install = async (build: Build, ...hosts: number[]): Promise<void> => {
    for (const n of hosts) {
      await stop(n);
      await start(n, build);
      await waitFor(`a quorum on ${n}`, async () => (await bed.ts(n, 'check', 'quorum')).code === 0);
    }
  };
  const awaitState = (state: UpgradeDocument['state']) =>
    waitFor(`the state ${state}`, async () => (await upgrade(1)).state === state);
  const expectNoFailedWrite = async (work: () => Promise<unknown>): Promise<void> =>
    void expect(await failedWritesDuring({ host: bed.address(3), port: 6379 }, work)).to.deep.equal([]);

  it('works with mixed versions at the old level, and cannot be finished', async () => {
    await expectNoFailedWrite(() => install('new', 1, 3));
    await awaitState('mixed');
    expect((await upgrade(1)).hosts.map(({ protocol }) => protocol)).to.deep.equal([null, LEVEL, NEXT_LEVEL]);
    expect((await bed.ts(2, 'status')).stdout).to.include(
      `Versions: ${versions.new} (m1, m3), ${versions.old} (m2); feature level ${LEVEL}`,
    );
    const { code, stderr } = await bed.ts(1, 'upgrade', 'finish');
    expect(code).to.equal(1);
    expect(stderr).to.include('[E_NOT_READY]').and.include(`Feature level ${NEXT_LEVEL} needs an upgrade of m2.`);
    expect((await bed.ts(3, 'config', 'set', 'parallel_syncs', '2')).code).to.equal(0);
  });

  it('stays at the old level when all hosts are upgraded, so that they can be downgraded', async () => {
    await expectNoFailedWrite(async () => {
      await install('new', 2);
      await awaitState('ready');
      const status = JSON.parse((await bed.ts(1, 'status', '--json')).stdout) as StatusDocument;
      expect(status.findings.map(({ kind }) => kind)).to.include('upgrade-ready');
      expect((await bed.ts(1, 'upgrade', 'finish', '--dry-run')).stdout).to.include('This would become revision 3.');
      for (const n of HOSTS) expect(read(n, 'feature-level')).to.equal(`${LEVEL}\n`);
      await install('old', 3, 2, 1);
    });
    await awaitState('complete');
    expect((await bed.ts(1, 'upgrade', 'finish')).stdout).to.include('Nothing to change.');
  });

  it('cannot be finished while a host is away', async () => {
    await expectNoFailedWrite(async () => {
      await install('new', 2, 3, 1);
      await stop(2);
      await awaitState('unknown');
      expect((await bed.ts(1, 'upgrade', 'finish')).stderr).to.include('m2 cannot vote');
      await start(2, 'new');
      await awaitState('ready');
    });
  });

  it('raises the level on all hosts when it is finished, and no rollback lowers it', async () => {
    await expectNoFailedWrite(async () => {
      const { stdout } = await bed.ts(1, 'upgrade', 'finish');
      expect(stdout).to.include(`~ feature_level: ${LEVEL} -> ${NEXT_LEVEL}`);
      expect((await bed.ts(2, 'config', 'rollback', '1')).code).to.equal(0);
      for (const n of HOSTS) {
        await waitFor('the new format', () => 'records' in JSON.parse(read(n, 'state.json')));
        expect(read(n, 'feature-level')).to.equal(`${NEXT_LEVEL}\n`);
      }
      await install('new', 3);
    });
    await awaitState('complete');
    expect((await bed.ts(3, 'upgrade', 'finish')).stdout).to.include('Nothing to change.');
    const metrics = await (await fetch(`http://${bed.address(3)}:8379/metrics`)).text();
    expect(metrics).to.include(`\nquorate_feature_level ${NEXT_LEVEL}\n`);
  });

  it('has kept the master and every acknowledged write, and sent nothing that a peer did not understand', async () => {
    writer.close();
    const writes = writer.log.acknowledged;
    const server = { address: bed.address(3), port: 6379 };
    expect(writes.length).to.be.above(100);
    expect(await countLostWrites({ server, writes, keyPrefix: 'w:' })).to.equal(0);
    for (const n of HOSTS) await bed.waitForMaster(3, n);
    for (const n of HOSTS) expect(bed.log(n)).not.to.match(/invalid message from a peer|"level":50/);
  });

  it('then keeps the old version from starting, which changes nothing', async () => {
    await stop(2);
    const files = () => ['state.json', 'state.json.journal', 'feature-level'].map((name) => read(2, name));
    const before = files();
    const { code, output } = await runToEnd('quorated', '--config', bed.configFile(2));
    expect(code).to.equal(64);
    expect(output).to.include(`needs feature level ${NEXT_LEVEL}`).and.include('Install the newer version again');
    expect(files()).to.deep.equal(before);
  });

  it('tells what to do about an old version without a state, wherever the operator looks', async () => {
    rmSync(bed.dataDir(2), { recursive: true });
    await start(2, 'old');
    const advice = `install Quorate ${versions.new} on ${bed.address(2)}`;
    for (const n of HOSTS) await waitFor(`the log of ${n}`, () => bed.log(n).includes(advice));
    for (const n of HOSTS) {
      for (const command of [['status'], ['show', 'server'], ['check', 'cluster']]) {
        const shown = async () =>
          Object.values(await bed.ts(n, ...command))
            .join(' ')
            .replaceAll(/\s+/g, ' ');
        await waitFor(`the advice in ts ${command.join(' ')} on ${n}`, async () => (await shown()).includes(advice));
        if (n !== 2) expect(await shown()).not.to.include('start quorated');
      }
    }
  });

  it('refuses to add a host with the old version', async () => {
    const address = '127.0.5.4';
    const file = join(bed.dir, 'arbiter.yaml');
    const monitor = { address, data_dir: bed.dataDir(4), peers: bed.addresses };
    writeFileSync(file, JSON.stringify({ monitor, groups: [] }));
    await bed.launch(4, 'quorated', ['--config', file]);
    await waitFor('its start', () => bed.log(4).includes('"msg":"started"'));
    const { stderr } = await bed.ts(1, 'add', 'arbiter', address);
    expect(stderr).to.include(`install Quorate ${versions.new} on ${address}`);
    expect((await upgrade(1)).hosts).to.have.length(3);
  });
});
