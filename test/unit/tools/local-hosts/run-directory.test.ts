import { expect } from 'chai';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { claimRunDirectory } from '../../../../tools/local-hosts/run-directory.js';
import { AppError } from '../../../../src/platform/errors.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

describe('run directory', () => {
  const owner = { name: 'demo', pid: process.pid };
  const at = useTempDirectory('run directory ');
  let dir = '';

  beforeEach(() => void (dir = at('the run')));

  const refusal = () => {
    try {
      claimRunDirectory({ dir, owner });
    } catch (error) {
      if (error instanceof AppError) return error;
      throw error;
    }
    return undefined;
  };

  it('is created, lists its processes, and is removed', () => {
    const directory = claimRunDirectory({ dir, owner });
    directory.record([{ name: 'one', pid: process.ppid }]);
    expect(directory.hadStaleRun).to.equal(false);
    expect(readFileSync(join(dir, 'run.json'), 'utf8')).to.contain(`"pid": ${process.ppid}`);
    directory.remove();
    expect(existsSync(dir)).to.equal(false);
  });

  it('is refused while a process of that run is alive, with the command that stops it', () => {
    claimRunDirectory({ dir, owner });
    const error = refusal();
    expect(error?.code).to.equal('E_STATE_LOCKED');
    expect(error?.message).to.contain(`demo (${process.pid})`);
    expect(error?.hint).to.equal(`Stop it with: kill ${process.pid}`);
  });

  it('is cleared when all processes of its run are dead', () => {
    claimRunDirectory({ dir, owner: { name: 'demo', pid: 2 ** 30 } });
    writeFileSync(join(dir, 'left over'), '');
    expect(claimRunDirectory({ dir, owner }).hadStaleRun).to.equal(true);
    expect(existsSync(join(dir, 'left over'))).to.equal(false);
  });

  it('is cleared when another process now has the PID', () => {
    mkdirSync(dir);
    writeFileSync(join(dir, 'run.json'), JSON.stringify([{ name: 'demo', pid: process.pid, startTicks: 1 }]));
    expect(claimRunDirectory({ dir, owner }).hadStaleRun).to.equal(true);
  });

  it('may already exist if it is empty', () => {
    mkdirSync(dir);
    expect(claimRunDirectory({ dir, owner }).hadStaleRun).to.equal(false);
  });

  for (const [what, content] of [
    ['no run file', undefined],
    ['a damaged run file', '{"pid":'],
    ['a run file of another form', '{"pid": 1}'],
    ['a run file without numbers', '[{"name": "demo", "pid": "1", "startTicks": 1}]'],
  ] as const) {
    it(`is refused and not changed when it has ${what}`, () => {
      mkdirSync(dir);
      writeFileSync(join(dir, 'precious'), '');
      if (content !== undefined) writeFileSync(join(dir, 'run.json'), content);
      expect(refusal()?.code).to.equal('E_STATE_FOREIGN');
      expect(existsSync(join(dir, 'precious'))).to.equal(true);
    });
  }

  it('is refused if it is a file', () => {
    writeFileSync(dir, '');
    expect(refusal()?.code).to.equal('E_STATE_FOREIGN');
  });
});
