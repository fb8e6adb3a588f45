import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverId } from '../../../sentinel/index.js';
import { appKind } from '../../../src/engines/app/app-kind.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { ROOT } from '../../kit/source/source-tree.js';
import { waitFor } from '../../kit/wait-for.js';
import { describeEngine, type ContractServer, type EngineFixture } from '../../kit/contract/engine-contract.js';
import { describeFence } from '../../kit/contract/fence-contract.js';

const PORT = 8080;
/** The file that all processes write to. */
const FILE = join(tmpdir(), `quorate-app-${process.pid}`);
const running = new Set<ContractServer>();

const fixture: EngineFixture = {
  createEngine: () =>
    appKind.open(
      { auth: null, tls: null, engineKeys: { app: { protocol: 'role' } } },
      { clientName: 'quorate-test', timers: systemTimers },
    ),
  startMaster: () => startProcess({ works: true }),
  startReplica: ({ id }) => startProcess({ role: 'standby', follows: id }),
  stopAll: async () => {
    await Promise.all([...running].map((server) => server.kill('SIGKILL')));
    running.clear();
    await rm(FILE, { force: true });
  },
};

describeEngine(appKind, fixture);
describeFence(appKind, fixture);

/** Starts the sample of an application process, and sets its role. */
async function startProcess(order: object): Promise<ContractServer> {
  const host = freshHost();
  const url = `http://${host}:${PORT}`;
  const launch = async (): Promise<ChildProcess> => {
    const started = spawn(process.execPath, [join(ROOT, 'conf/app-process.mjs'), host, String(PORT), FILE]);
    await waitFor('the process answers', () => isOk(`${url}/role`));
    return started;
  };
  let child = await launch();
  const server: ContractServer = {
    id: serverId(`${host}:${PORT}`),
    kill: (signal) => signalChild(child, signal),
    restart: async () => {
      await signalChild(child, 'SIGKILL');
      child = await launch();
    },
    write: (key) => isOk(`${url}/lines/${key}`, { method: 'PUT' }),
    has: (key) => isOk(`${url}/lines/${key}`),
  };
  running.add(server);
  await isOk(`${url}/role`, { method: 'POST', body: JSON.stringify(order) });
  return server;
}

async function signalChild(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = signal === 'SIGKILL' ? once(child, 'exit') : null;
  child.kill(signal);
  await ended;
}

function isOk(url: string, request: RequestInit = {}): Promise<boolean> {
  return fetch(url, request).then(
    ({ ok }) => ok,
    () => false,
  );
}
