import { postgresKind } from '../../../src/engines/postgres/postgres-kind.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { describeContracts } from '../../kit/contract/contracts.js';
import type { EngineFixture } from '../../kit/contract/engine-contract.js';
import { AgentGroup } from '../../kit/lab/postgres/agent-group.js';

/** The clauses that cannot apply, and why. `test/lab/postgres/agent.long.ts` has what PostgreSQL does in their place. */
const EXCEPTIONS: Readonly<Record<string, string>> = {
  'makes a replica follow another master, and does nothing the second time':
    'a standby follows only a copy of its own database, and the two masters of this clause are unrelated',
  'makes a master a replica': 'the same; and a primary must restart for that, so it is `loading` at first',
  'lets writes fail until resume':
    'it wants the same position after two holds, but reads and checkpoints write WAL, too',
  'gets the process that would have to be killed': 'a server has many processes, so the engine has `stop` instead',
};

let group: AgentGroup | null = null;
/** Without a host it only probes, as for a group that is watched. */
const remoteEngine = () => postgresKind.open({ auth: null, tls: null, engineKeys: { postgres: undefined } }, CALLER);
const CALLER = { clientName: 'quorate-test', timers };

const fixture: EngineFixture = {
  createEngine: () => ({
    ...remoteEngine(),
    attach: (server) => group?.hosts.find(({ id }) => id === server)?.attach() ?? remoteEngine().attach(server),
  }),
  startMaster: () => (group = new AgentGroup()).startMaster(),
  startReplica: async (master) => {
    if (group === null) throw new Error('there is no master');
    const [first, second] = group.hosts;
    const isDown = first.files.pids().length === 0;
    // Its agent would start the master again.
    if (isDown) await first.killAgent();
    await group.beginClone(second, master);
    if (!isDown) await second.answers();
    return second;
  },
  stopAll: async () => {
    await group?.close();
    group = null;
  },
};

describeContracts(postgresKind, fixture, EXCEPTIONS);
