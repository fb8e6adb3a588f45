import { expect } from 'chai';
import { parseProcStat, readProcStat } from '../../../../src/platform/processes/proc-stat.js';

const statOf = (command: string, state: string) =>
  `42 (${command}) ${state} 1 42 42 0 -1 4194560 100 0 0 0 7 3 0 0 20 0 4 0 987654 1000 100 184467\n`;
const STAT = { parentPid: 1, startTicks: 987654, cpuTicks: 10 };

describe('proc stat', () => {
  it('gives the parent, the start time and the CPU time, also after a command name with spaces and parentheses', () => {
    expect(parseProcStat(statOf('a) R 1 (b', 'S'))).to.deep.equal(STAT);
  });

  it('treats a zombie process as gone', () => {
    expect(parseProcStat(statOf('x', 'Z'))).to.equal(null);
  });

  it('gives nothing for any other text', () => {
    expect(parseProcStat('')).to.equal(null);
  });

  it('finds this process, and no process for an impossible PID', () => {
    expect(readProcStat(process.pid)?.startTicks).to.be.greaterThan(0);
    expect(readProcStat(2 ** 30)).to.equal(null);
  });
});
