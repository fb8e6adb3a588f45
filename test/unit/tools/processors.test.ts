import { mkdirSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { usableProcessors } from '../../../tools/processors.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

describe('the usable processors of a machine that has 64', () => {
  const at = useTempDirectory();
  const v1 = (quota: string) => ({ 'cpu/cpu.cfs_quota_us': quota, 'cpu/cpu.cfs_period_us': '100000' });

  for (const [where, files, count] of [
    ['outside a container', {}, 64],
    ['without a quota in cgroup v2', { 'cpu.max': 'max 100000' }, 64],
    ['without a quota in cgroup v1', v1('-1'), 64],
    ['with a quota of half a processor in cgroup v2', { 'cpu.max': '50000 100000' }, 1],
    ['with a quota of two processors in cgroup v1', v1('200000'), 2],
    ['with a quota that exceeds the machine', { 'cpu.max': '9900000 100000' }, 64],
  ] as const) {
    it(`are ${count} ${where}`, () => {
      mkdirSync(at('cpu'));
      for (const [name, text] of Object.entries(files)) writeFileSync(at(name), `${text}\n`);
      expect(usableProcessors(at(), 64)).to.equal(count);
    });
  }
});
