import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { readResourceLimits, shortages } from '../../../src/host/resources.js';

const MIB = 1_048_576;
const servers = [5, 6, 7].map((host) => serverId(`10.0.0.${host}:6379`));
const groups = (length: number) => Array.from({ length }, () => ({ servers }));

describe('the resource limits', () => {
  it('are the soft limit on open files, and the lowest memory limit of the cgroup and its ancestors', () => {
    const files: Record<string, string> = {
      '/proc/self/limits': 'Max processes  99  99  processes\nMax open files  1024  4096  files\n',
      '/proc/self/cgroup': '0::/system.slice/quorated.service\n',
      '/sys/fs/cgroup/system.slice/quorated.service/memory.max': 'max\n',
      '/sys/fs/cgroup/system.slice/memory.max': `${200 * MIB}\n`,
    };
    expect(readResourceLimits((file) => files[file] ?? '')).to.deep.equal({
      descriptors: 1024,
      memoryBytes: 200 * MIB,
    });
    expect(readResourceLimits(() => '')).to.deep.equal({ descriptors: Infinity, memoryBytes: Infinity });
    expect(readResourceLimits().descriptors).to.be.within(1, 2 ** 31);
  });

  it('are reported with a value that suffices', () => {
    const texts = shortages(groups(1000), { descriptors: 1024, memoryBytes: 128 * MIB });
    expect(texts[0]).to.contain('needs about 6512 file descriptors for 1000 groups, but its limit is 1024');
    const [descriptors = 0, mib = 0] = texts.map((text) => Number(/=(\d+)/.exec(text)?.[1]));
    expect(shortages(groups(1000), { descriptors, memoryBytes: mib * MIB })).to.deep.equal([]);
  });

  it('of the shipped unit suffice for 1,000 groups, and the usual default for a few', () => {
    expect(shortages(groups(1000), { descriptors: 65_536, memoryBytes: 512 * MIB })).to.deep.equal([]);
    expect(shortages(groups(50), { descriptors: 1024, memoryBytes: Infinity })).to.deep.equal([]);
  });
});
