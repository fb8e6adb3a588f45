import { expect } from 'chai';
import { createKeepalivedCheck } from '../../../../../src/host/virtual-address/keepalived/keepalived-check.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';

function watched(wanted: { file: string; text: () => string } | null = { file: '/k.conf', text: () => 'right\n' }) {
  const timers = createManualTimers();
  const reported: (string | null)[] = [];
  const disk = { text: 'right\n' as string | null, code: 'EACCES', reads: 0 };
  const host = { runs: true };
  const readText = async (): Promise<string> => {
    disk.reads += 1;
    if (disk.text === null) throw Object.assign(new Error('no permission'), { code: disk.code });
    return disk.text;
  };
  const isRunning = async (file: string): Promise<boolean> => file === '/k.pid' && host.runs;
  const onChange = (problem: string | null) => void reported.push(problem);
  const checker = createKeepalivedCheck({ wanted, pidFile: '/k.pid', isRunning, readText, timers, onChange });
  const wait = async (): Promise<void> => {
    timers.advance(5000);
    for (let turns = 0; turns < 10; turns++) await Promise.resolve();
  };
  return { checker, disk, host, reported, wait, timers };
}

describe('the file that keepalived reads', () => {
  it('is not reported while it matches the generated file', async () => {
    const { checker, reported, wait, disk } = watched();
    await checker.start();
    await wait();
    expect([reported, checker.problem(), disk.reads]).to.deep.equal([[], null, 2]);
  });

  it('is reported once when it is edited, and once when it is correct again', async () => {
    const { checker, disk, reported, wait } = watched();
    await checker.start();
    disk.text = 'right\n# by hand\n';
    await wait();
    await wait();
    expect(reported).to.have.length(1);
    expect(reported[0]).to.include('/k.conf differs from the generated configuration').and.equal(checker.problem());
    disk.text = 'right\n';
    await wait();
    expect(reported[1]).to.equal(null);
    expect(checker.problem()).to.equal(null);
  });

  it('is reported at startup if it cannot be read', async () => {
    const { checker, disk, reported } = watched();
    disk.text = null;
    await checker.start();
    expect(reported).to.have.length(1);
    expect(reported[0]).to.include('(no permission)').and.include('make it readable by the monitor');
  });

  it('is reported as missing', async () => {
    const { checker, disk } = watched();
    Object.assign(disk, { text: null, code: 'ENOENT' });
    await checker.start();
    expect(checker.problem()).to.equal('/k.conf is missing: run ts print keepalived --write');
  });

  it('is not checked while keepalived is not running, which is reported instead', async () => {
    const { checker, disk, host, reported, wait } = watched();
    await checker.start();
    host.runs = false;
    disk.text = 'by hand\n';
    await wait();
    expect(reported).to.have.length(1);
    expect(reported[0]).to.include('keepalived is not running, according to /k.pid').and.equal(checker.problem());
    host.runs = true;
    await wait();
    expect(reported[1]).to.include('differs from the generated configuration');
    disk.text = 'right\n';
    await wait();
    expect(reported.slice(2)).to.deep.equal([null]);
  });

  it('is not checked on a host without such a file, or after close', async () => {
    const none = watched(null);
    await none.checker.start();
    expect([none.disk.reads, none.timers.waiting()]).to.deep.equal([0, []]);
    const { checker, disk, wait, timers } = watched();
    await checker.start();
    checker.close();
    await wait();
    expect([disk.reads, timers.waiting()]).to.deep.equal([1, []]);
  });
});
