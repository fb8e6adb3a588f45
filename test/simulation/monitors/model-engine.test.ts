// Holds the simulator's servers and engine to the contracts that the real Redis engine passes in test/process/contract/.

import type { Engine } from '../../../src/engines/contract/engine.js';
import type { LedKind } from '../../../src/engines/contract/engine-kind.js';
import { redisKind } from '../../../src/engines/redis/redis-kind.js';
import { pause, type Timers } from '../../../src/platform/timers.js';
import type { Mark } from '../../../tools/simulator/model/lineage.js';
import type { ModelServer } from '../../../tools/simulator/model/model-server.js';
import { Network } from '../../../tools/simulator/model/network.js';
import { SeededRandom } from '../../../tools/simulator/model/seeded-random.js';
import { modelEngineOf } from '../../../tools/simulator/whole/model-engine.js';
import { answer } from '../../../tools/simulator/whole/packet-filter.js';
import { SimulatedProcess } from '../../../tools/simulator/whole/process.js';
import { Servers } from '../../../tools/simulator/whole/servers.js';
import { VirtualClock } from '../../../tools/simulator/whole/virtual-clock.js';
import { describeContracts } from '../../kit/contract/contracts.js';
import type { ContractServer, EngineFixture } from '../../kit/contract/engine-contract.js';
import { describeJobs, UNCONTROLLED } from '../../kit/contract/job-contract.js';
import { describePacketFilter } from '../../kit/contract/packet-filter-contract.js';

const HOSTS = [1, 2, 3, 4];
const MONITOR_HOST = 4;
const SETTINGS = { auth: null, tls: null, engineKeys: { replica_timeout: 10_000 } };
const NO_SOCKETS = 'the clause connects to a real socket';

describe('the model of Redis', () => {
  let clock: VirtualClock;
  let network: Network;
  let servers: Servers;
  let writes: Map<string, Mark>;
  let endTest: () => void;
  const timers: Timers = { nowMs: () => clock.nowMs(), after: (ms, run) => clock.after(ms, run) };

  beforeEach(() => {
    clock = new VirtualClock(() => servers.replicate());
    network = new Network(HOSTS, new SeededRandom(1));
    servers = new Servers({ clock, network });
    writes = new Map();
  });
  afterEach(() => endTest?.());

  /** The clock runs from the first server of a test until the end of the test, whenever the test waits. */
  function start(follows?: ModelServer): Promise<ContractServer> {
    const n = servers.all().length + 1;
    if (n === 1) void clock.run(new Promise<void>((resolve) => (endTest = resolve)));
    return Promise.resolve(contractServer(servers.start(n, follows && { follows })));
  }

  function contractServer(server: ModelServer): ContractServer {
    const restart = async (): Promise<void> => {
      servers.restart(server);
      await pause(timers, 1);
    };
    return {
      id: server.id,
      restart,
      kill: async (signal) => {
        if (signal === 'SIGKILL') servers.kill(server);
        else if (signal === 'SIGSTOP') server.isHung = true;
        else server.wake();
        await pause(timers, 1);
      },
      write: async (key) => {
        do await pause(timers, 1);
        while (server.isHeld);
        const mark = servers.write(server);
        if (mark !== null) writes.set(key, mark);
        return mark !== null;
      },
      has: async (key) => {
        await pause(timers, 1);
        const mark = writes.get(key);
        return mark !== undefined && servers.has(server, mark);
      },
      byHand: {
        stopMonitor: () => Promise.resolve(),
        restart,
        // Unlike a monitor's promotion, REPLICAOF NO ONE leaves the fence as it is.
        promote: () => {
          const { isFenced } = server;
          server.promote();
          return Promise.resolve(void server.fence(isFenced));
        },
      },
    };
  }

  function createEngine(): Engine {
    const host = { clock, network, servers, owner: new SimulatedProcess(clock, MONITOR_HOST) };
    return (modelEngineOf('redis', host) as LedKind).open(SETTINGS, { clientName: 'quorate-test', timers });
  }

  describe('behind the model of the packet filter', () =>
    describePacketFilter(() => {
      const server = servers.start(1);
      return {
        server: server.id,
        uptimeAfter: (ms) => String((clock.nowMs() + ms) / 1000),
        ask: (request) => Promise.resolve(answer(1, servers, request)),
        whoReaches: () =>
          Promise.resolve([
            ...(servers.isOpenToMonitor(1, server) ? ['monitor'] : []),
            ...(servers.isOpenTo(2, server) ? ['other host'] : []),
          ]),
      };
    }));

  const fixture: EngineFixture = {
    timers,
    createEngine,
    startMaster: () => start(),
    startReplica: ({ id }) => start(servers.find(id)),
    stopAll: () => Promise.resolve(),
  };

  describeJobs(fixture, async (source) => {
    const server = createEngine().attach(source);
    await server.runJob?.({ kind: 'backup', source, configuration: '', expires: false }, UNCONTROLLED);
    return async () => server.runJob?.({ kind: 'load', backup: 'b1' }, UNCONTROLLED);
  });

  describeContracts(redisKind, fixture, {
    'reports a fault for a server of another kind': NO_SOCKETS,
    'reports `silent` when the server is closed during the probe': NO_SOCKETS,
    'gets the process that would have to be killed': 'the model controls its processes itself',
  });
});
