import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { engineOf } from '../../../../src/engines/registry.js';
import { Jobs, type JobGroup } from '../../../../src/monitor/jobs/jobs.js';
import { PeerChannel } from '../../../../src/net/peers/channel.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { listLog } from '../../../kit/list-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { HOSTS, sampleHostFile, TELEMETRY } from '../../../kit/monitor/sample-host-file.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

describe('the job schedule of a monitor that has just started', () => {
  const path = useTempDirectory();

  it('discards the copy that an earlier trial restore may have left: once, and only with a quorum', async () => {
    const keys = { auth: { user: 'quorate', password: 'p' }, postgres: { data_dir: '/data', bin_dir: '/bin' } };
    const { groups } = sampleHostFile([{ ...TELEMETRY, engine: 'postgres', ...keys, backup: { keep: 2 } }]).config;
    const timers = createManualTimers();
    const started: string[] = [];
    let hasQuorum = false;
    const group: JobGroup = {
      feed: () => undefined,
      snapshot: () => sampleSnapshot({ hasQuorum }),
      runJob: async (_server, { kind }) => (started.push(kind), { text: '' }),
    };
    const self = { address: '10.0.0.5', listen: null };
    const jobs = new Jobs({
      self: sampleSnapshot().self,
      directory: path(),
      fs: nodeFileSystem,
      groups: { configs: () => groups, settings: () => groups[0], get: () => group },
      hosts: () => HOSTS,
      isLinked: () => true,
      channel: new PeerChannel({
        self: sampleSnapshot().self,
        send: () => undefined,
        isLinked: () => true,
        isHost: () => true,
        timers,
      }),
      document: () => ({ hosts: HOSTS, groups: [] }),
      resolver: { self, localAddress: () => null, addressesOf: () => [], find: async () => null },
      engineOf,
      runId: 'second',
      log: listLog([]),
      timers,
      nowUnixMs: () => NOW_UNIX_MS,
    });
    const jobsInTwoMinutes = async (): Promise<string[]> => {
      for (let second = 0; second < 120; second++) {
        timers.advance(1000);
        await setImmediate();
      }
      return started.splice(0);
    };
    jobs.startSchedule();
    const withoutQuorum = await jobsInTwoMinutes();
    hasQuorum = true;
    const withQuorum = await jobsInTwoMinutes();
    await jobs.close();
    expect({ withoutQuorum, withQuorum }).to.deep.equal({ withoutQuorum: [], withQuorum: ['discard'] });
  });
});
