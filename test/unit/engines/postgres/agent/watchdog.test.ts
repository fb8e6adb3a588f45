import { mkdirSync } from 'node:fs';
import { expect } from 'chai';
import { Watchdog, type WatchdogOptions } from '../../../../../src/engines/postgres/agent/maintenance/watchdog.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

describe('the status flags of a PostgreSQL agent', () => {
  const at = useTempDirectory();

  it('count as published only when their query has succeeded', async () => {
    mkdirSync(at('data/pg_wal'), { recursive: true });
    let queries = 0;
    const session = { query: () => (++queries === 1 ? Promise.reject(new Error('canceled')) : Promise.resolve([])) };
    const watchdog = new Watchdog({
      site: { dataDir: at('data'), timers: createManualTimers() },
      sessions: { quick: () => session },
      writes: { flags: () => [] },
      group: () => ({}),
      isUnfit: () => false,
      disks: { isPrimaryHung: () => false, hungDirectory: () => null },
    } as unknown as WatchdogOptions);
    const publish = () => watchdog.publishFlags().then(() => 'done', String);
    expect(await Promise.all([publish(), publish()])).to.deep.equal(['Error: canceled', 'Error: canceled']);
    expect([await publish(), await publish(), queries]).to.deep.equal(['done', 'done', 2]);
  });
});
