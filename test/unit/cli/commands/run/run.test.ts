import { expect } from 'chai';
import { ts } from '../../../../kit/process/programs.js';

describe('ts run', () => {
  for (const [program, problem] of [
    ['/nonexistent/report', 'does not exist'],
    ['date > report', 'is not in the search path'],
  ] as const)
    it(`refuses a job whose program ${problem}`, async () => {
      const { code, stderr } = await ts('run', '--group', 'reports', '--cron', '@daily', '--', program);
      expect(stderr).to.include(`the program ${program} ${problem}`);
      expect(code).to.equal(64);
    });
});
