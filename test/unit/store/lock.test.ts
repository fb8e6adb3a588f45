import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import { acquireLock } from '../../../src/store/lock.js';
import { identify, isAlive } from '../../../src/platform/processes/process-identity.js';
import { refusal } from '../../kit/refusal.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

describe('acquireLock', () => {
  const at = useTempDirectory();
  let other: ChildProcess;
  let otherPid = 0;
  beforeEach(async () => {
    other = spawn('sleep', ['60']);
    await once(other, 'spawn');
    otherPid = other.pid ?? 0;
  });
  afterEach(() => void other.kill('SIGKILL'));

  const file = () => at('lock');
  const acquire = () => acquireLock(nodeFileSystem, file());

  it('names its process, and is removed after its release', async () => {
    const lock = await acquire();
    expect(JSON.parse(readFileSync(file(), 'utf8'))).to.deep.equal(await identify(process.pid));
    expect(readdirSync(at())).to.deep.equal(['lock']);
    await lock?.release();
    expect(readdirSync(at())).to.deep.equal([]);
  });

  it('is refused while a running process holds it, and the error names that process', async () => {
    writeFileSync(file(), `${JSON.stringify(await identify(otherPid))}\n`);
    const error = await refusal(acquire());
    expect(error).to.include({ code: 'E_STATE_LOCKED' });
    expect(error.message).to.contain(`process ${otherPid}`);
    expect(readdirSync(at())).to.deep.equal(['lock']);
  });

  it('is taken over from a process that has exited', async () => {
    writeFileSync(file(), `${JSON.stringify(await identify(otherPid))}\n`);
    const ended = once(other, 'exit');
    other.kill('SIGKILL');
    await ended;
    const lock = await acquire();
    expect(readFileSync(file(), 'utf8')).to.contain(`"pid":${process.pid},`);
    expect(readdirSync(at())).to.deep.equal(['lock']);
    await lock?.release();
  });

  it('is taken over if the PID now belongs to another process', async () => {
    writeFileSync(file(), `${JSON.stringify({ ...(await identify(otherPid)), started: 'other-boot/1' })}\n`);
    await (await acquire())?.release();
  });

  it('is taken over if it does not name a valid process', async () => {
    for (const content of ['', '{"pid":', `{"pid":${otherPid}}`, 'x'.repeat(4000)]) {
      writeFileSync(file(), content);
      await (await acquire())?.release();
    }
    expect(readdirSync(at())).to.deep.equal([]);
  });

  it('is granted to only one of several processes that take over a stale lock concurrently', async () => {
    writeFileSync(file(), '{"pid":999999999,"started":"x"}\n');
    const outcomes = await Promise.allSettled([acquire(), acquire(), acquire()]);
    expect(outcomes.filter(({ status }) => status === 'fulfilled')).to.have.length(1);
    expect((await refusal(acquire())).code).to.equal('E_STATE_LOCKED');
    expect(readdirSync(at())).to.deep.equal(['lock']);
  });

  it('is taken over although another process died during its own takeover', async () => {
    writeFileSync(file(), '{"pid":999999999,"started":"x"}\n');
    writeFileSync(file() + '.takeover', '{"pid":999999998,"started":"x"}\n');
    await (await acquire())?.release();
    expect(readdirSync(at())).to.deep.equal([]);
  });

  it('is not removed if another process has taken it since then', async () => {
    const lock = await acquire();
    writeFileSync(file(), 'of another');
    await lock?.release();
    expect(readFileSync(file(), 'utf8')).to.equal('of another');
  });

  it('distinguishes a running process from an earlier one with the same PID', async () => {
    const identity = await identify(otherPid);
    expect(identity.started).to.match(/^[0-9a-f-]{36}\/\d+$/);
    expect(await isAlive(identity)).to.equal(true);
    expect(await isAlive({ ...identity, started: 'x' })).to.equal(false);
    expect(await isAlive({ pid: 999_999_999, started: 'x' })).to.equal(false);
  });
});
