import { expect } from 'chai';
import type { Answer } from '../../../src/texts/refusals.js';
import { startHttpBed, type HttpBed } from '../../kit/monitor/http-bed.js';
import { ts } from './ts-bed.js';

describe('ts drain', () => {
  let bed: HttpBed;
  let marks: boolean[];

  beforeEach(async () => {
    bed = await startHttpBed();
    marks = [];
    const { host } = bed.supervisor;
    const idle = host.check();
    host.check = () => ({
      ...idle,
      groups: [{ group: 'telemetry', engine: 'redis', needs_drain: false, blocker: null }],
    });
    host.mark = async (isDrained) => void marks.push(isDrained);
  });

  afterEach(() => bed.server.close());

  function drain(...answers: Answer[]) {
    bed.supervisor.host.drain = async () => answers.shift() ?? { isDone: true, text: 'moved' };
    const address = `127.0.0.1:${bed.server.port}`;
    return ts(['drain', address, '--monitor', address]);
  }

  it('retries a switchover that a late response has undone', async () => {
    const { exitCode } = await drain({ isDone: false, code: 'E_ROLLED_BACK', text: 'too late' });
    expect([exitCode, marks]).to.deep.equal([0, [true]]);
  });

  for (const command of ['drain', 'undrain']) {
    it(`changes nothing with ${command} --dry-run`, async () => {
      const address = `127.0.0.1:${bed.server.port}`;
      const { exitCode, stdout } = await ts([command, address, '--dry-run', '--json', '--monitor', address]);
      expect([exitCode, marks]).to.deep.equal([0, []]);
      expect(JSON.parse(stdout)).to.be.an('object');
    });
  }

  it('does not mark the host as drained if a group refuses', async () => {
    const { exitCode } = await drain({ isDone: false, code: 'E_ENGINE_OPERATION', text: 'no rights' });
    expect([exitCode, marks]).to.deep.equal([1, [true, false]]);
  });
});
