import { expect } from 'chai';
import { monitorId, smallGroup, type ActionResult } from '../../../../sentinel/index.js';
import type { Engine, EngineServer } from '../../../../src/engines/contract/engine.js';
import type { Fencer } from '../../../../src/host/fence/fencer.js';
import { createRedisEngine } from '../../../../src/engines/redis/engine.js';
import { coreHostOf } from '../../../kit/monitor/core-host.js';
import { idleFencer } from '../../../kit/monitor/idle-fencer.js';
import { LedGroup, type Group } from '../../../../src/monitor/groups/group.js';
import { pause, systemTimers } from '../../../../src/platform/timers.js';
import { masterReplies, startRedisStub } from '../../../kit/servers/redis-stub.js';
import { M, S, reportOf, groupStateOf } from '../../../kit/worlds/lab.js';
import type { TcpStub } from '../../../kit/servers/tcp-stub.js';
import { waitFor } from '../../../kit/wait-for.js';

const YEAR_MS = 365 * 86_400_000;

const IDLE = {
  record: null,
  seed: 1,
  fencer: idleFencer(),
  lostAndFound: null,
  mover: null,
  persist: () => Promise.resolve(),
  send: () => undefined,
  link: () => undefined,
  unlink: () => undefined,
  contact: () => undefined,
  emitEvent: () => undefined,
  answer: () => undefined,
};

describe('a group on this monitor', () => {
  let server: TcpStub;
  let group: Group;
  let unixOffsetMs: number;
  let pauseMs: number;

  beforeEach(async () => {
    server = await startRedisStub({ replies: masterReplies() });
    const auth = { user: null, password: null };
    const self = monitorId('127.0.0.1:26379');
    unixOffsetMs = 0;
    pauseMs = 0;
    const timers = { ...systemTimers, nowMs: () => systemTimers.nowMs() + pauseMs };
    group = new LedGroup({
      ...IDLE,
      config: smallGroup({ self, servers: [server.id], voters: [self] }),
      unixOffsetMs: () => unixOffsetMs,
      engine: createRedisEngine({ auth, tls: null, replicaTimeoutSeconds: 10, clientName: 'quorate-test', timers }),
      timers,
      host: coreHostOf(timers),
    });
  });
  afterEach(async () => {
    await group.close();
    await server.close();
  });

  it("dates its group state by the host's current clock, not the clock at startup", async () => {
    unixOffsetMs = YEAR_MS;
    await waitFor('a group state', () => group.snapshot().sinceUnixMs !== null);
    expect(group.snapshot().sinceUnixMs).to.be.above(YEAR_MS);
  });

  it('shows its current state, even if the process was suspended since the last step', async () => {
    await waitFor('an answer', () => typeof group.snapshot().servers[0]?.answeredAgoMs === 'number');
    pauseMs = 60_000;
    expect(group.snapshot().servers[0]?.answeredAgoMs).to.be.at.least(60_000);
  });
});

describe('a monitor that has yet to be added to its group', () => {
  it('keeps the connection to its server until a fence has ended, although the group state does not name the server', async () => {
    const closed: string[] = [];
    const fences: ((result: ActionResult) => void)[] = [];
    const probe = () => Promise.resolve(reportOf('master'));
    const attach: Engine['attach'] = (server) => {
      const close = () => Promise.resolve(void closed.push(server));
      return {
        server,
        probe,
        ping: probe,
        close,
        onConnectionLost: () => undefined,
      } as Partial<EngineServer> as EngineServer;
    };
    const fencer: Fencer = { ...idleFencer(), fence: () => new Promise((resolve) => void fences.push(resolve)) };
    const hosts = [5, 6, 7, 8];
    const group = new LedGroup({
      ...IDLE,
      config: smallGroup({ self: M(8), servers: hosts.map(S), voters: hosts.map(M) }),
      unixOffsetMs: () => 0,
      engine: { attach },
      fencer,
      timers: systemTimers,
      host: coreHostOf(systemTimers),
    });
    try {
      await waitFor('a fence', () => fences.length > 0);
      group.feed({ kind: 'linked', peer: M(5) });
      group.feed({ kind: 'received', from: M(5), message: { kind: 'groupState', groupState: groupStateOf() } });
      await waitFor('the group state', () => !group.probeMs().has(S(8)));
      await pause(systemTimers, 10);
      expect(closed).to.deep.equal([]);
      for (const end of fences) end({ isDone: true, position: null });
      await waitFor('the end of the connection', () => closed.includes(S(8)));
    } finally {
      await group.close();
    }
  });
});
