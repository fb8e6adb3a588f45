import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { CheckedServer } from '../../../../src/engines/checked/checked-server.js';
import type { Health } from '../../../../src/engines/checked/health-check.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { listLog } from '../../../kit/list-log.js';

const HEALTHY = { kind: 'healthy' } as const;
const REFUSED = { kind: 'refused' } as const;
const BROKEN = { kind: 'faulty', fault: 'bad-script', detail: 'no such file' } as const;

/** What a master reports at each change, while its checks have these results. */
function reportsAfter(...results: Health[]): Promise<readonly string[]> {
  return new Promise((resolve) => {
    const server = serverId('10.0.0.5:80');
    const reports: Promise<string>[] = [];
    const home = { address: '10.0.0.5', directory: '/', fs: nodeFileSystem, group: 'proxy', log: listLog([]) };
    const onChange = (): void => void reports.push(local.readState(1000).then(({ kind }) => kind));
    const end = (): Health => (local.close(), resolve(Promise.all(reports)), HEALTHY);
    const local = new CheckedServer(
      { server, home, timers, onChange, leaseMs: 5000, periodMs: 1000, joinsAsStandby: true },
      { run: () => Promise.resolve(results.shift() ?? end()), intervalMs: () => 0 },
    );
    local.noteGroup({ servers: [server], voters: [], master: server });
    void local.start();
  });
}

describe('a master with a health check', () => {
  it('is gone after two refusals, but not while it rebinds its port', async () => {
    expect(await reportsAfter(HEALTHY, REFUSED, HEALTHY)).to.deep.equal(['answered']);
    expect(await reportsAfter(HEALTHY, REFUSED, REFUSED)).to.deep.equal(['answered', 'refused']);
  });

  it('is replaced for a broken check only if it has never passed', async () => {
    expect(await reportsAfter(HEALTHY, BROKEN)).to.deep.equal(['answered', 'faulty']);
    expect(await reportsAfter(BROKEN)).to.deep.equal(['silent']);
  });
});
