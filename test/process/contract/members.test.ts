import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { hostOf, serverId, type ActionResult, type ServerId } from '../../../sentinel/index.js';
import { appKind } from '../../../src/engines/app/app-kind.js';
import { serviceKind } from '../../../src/engines/checked/checked-kind.js';
import { CommandAgent } from '../../../src/engines/command/agent.js';
import { commandKind } from '../../../src/engines/command/command-kind.js';
import type { LedKind } from '../../../src/engines/contract/engine-kind.js';
import type { Engine, EngineServer } from '../../../src/engines/contract/engine.js';
import { memberSocketOf } from '../../../src/engines/member/member-socket.js';
import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { ROOT } from '../../../tools/root.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { listLog } from '../../kit/list-log.js';
import { waitFor } from '../../kit/wait-for.js';
import { describeContracts } from '../../kit/contract/contracts.js';
import {
  answered,
  done,
  notDone,
  type ContractServer,
  type EngineFixture,
} from '../../kit/contract/engine-contract.js';

const TIMEOUT_MS = 5000;
const LEASE_MS = 60_000;
const OPEN = { timeoutMs: TIMEOUT_MS };
const FOLLOW = { timeoutMs: TIMEOUT_MS, keepsClients: false };

/** A server behind a member socket. */
interface Started extends ContractServer {
  /** Resolves when the server has been notified of the unfence. */
  opened(): Promise<void>;
  stop(): Promise<void>;
}

interface Host {
  readonly id: ServerId;
  /** All hosts share it. */
  readonly directory: string;
  readonly socket: string;
  readonly server: EngineServer;
  readonly isListed: (server: string) => boolean;
}

/** The clauses that cannot apply to a server behind a member socket, and why. */
const EXCEPTIONS = {
  'answers a ping with a full report until one was made, and again for a new process': 'a report costs no more',
  'reports a fault for a server of another kind': 'the monitor never connects to the port',
  'gets the process that would have to be killed': 'the lease ends the work, and no signal of the monitor',
  'distinguishes a server that hangs from one that is gone': 'the fence of a server that is gone succeeds',
};

const CHECK_ONLY = 'the agent knows the server only by its check: test/process/engines/commands.test.ts';

describe('application programs', () => {
  // A program that is held is a standby for that time.
  const kind = { ...appKind, heldWrites: 'fail' } as const;
  describeContracts(kind, fixtureOf(kind, startProgram), EXCEPTIONS);
});

describe('servers with scripts', () => {
  const fixture = fixtureOf(commandKind, startVolume);
  describeContracts(commandKind, fixture, {
    ...EXCEPTIONS,
    'reports `refused` if no process listens': CHECK_ONLY,
    'reports `silent` for a stopped process within the timeout, and recovers when it continues': CHECK_ONLY,
    'reports a lost connection immediately when the process is killed': CHECK_ONLY,
    'reports `refused`, not `silent`, for a process that is killed during the probe': CHECK_ONLY,
    'gives a restarted process another instance': CHECK_ONLY,
    'fails within its timeout when the server does not respond': CHECK_ONLY,
  });
  afterEach(() => fixture.stopAll());

  it('report no position and no link time for a replica that was never linked', async () => {
    const master = await fixture.startMaster();
    await master.kill('SIGKILL');
    const report = answered(
      await fixture
        .createEngine()
        .attach((await fixture.startReplica(master)).id)
        .probe(TIMEOUT_MS),
    );
    expect(report.upstream).to.deep.include({ master: master.id, isLinked: false, downMs: null });
    expect(report.position).to.equal(null);
  });

  it('give no address to a script that the configuration does not list', async () => {
    const master = await fixture.startMaster();
    const server = fixture.createEngine().attach(master.id);
    expect(notDone(await server.follow(serverId('192.0.2.1:2049'), FOLLOW))).to.include('is not listed in');
    expect(await master.write('after')).to.equal(true);
  });
});

describe('services with a health check', () => {
  const reason = 'a probe returns the result of the last check: test/lab/addresses/haproxy.long.ts';
  const notHeld = 'there are no writes to hold';
  describeContracts(serviceKind, fixtureOf(serviceKind, startListener), {
    ...EXCEPTIONS,
    'reports a fault for a server of another kind': 'any kind will do',
    'reports `silent` for a stopped process within the timeout, and recovers when it continues': reason,
    'reports `refused`, not `silent`, for a process that is killed during the probe': reason,
    'fails within its timeout when the server does not respond': reason,
    'gives a restarted process another instance': 'a check does not identify the process',
    'lets writes fail until resume': notHeld,
    'ends automatically': notHeld,
    'allows a step-by-step switchover without losing a write': notHeld,
  });
});

/** Each server has its own engine instance. The fixture stands in for the core, and grants leases and tokens. */
function fixtureOf(kind: LedKind, start: (host: Host) => Promise<Started>): EngineFixture {
  const hosts = new Map<string, { readonly engine: Engine; readonly started: Started }>();
  const settings = { auth: null, tls: null, engineKeys: {}, downAfterMs: 200, lease: { lengthMs: LEASE_MS } };
  const caller = { clientName: 'quorate-test', timers };
  let directory: string | null = null;
  const attach = (id: ServerId): EngineServer => {
    const host = hosts.get(id);
    return host === undefined
      ? kind.open(settings, caller).attach(id)
      : asLocalMonitor(host.engine.attach(id), host.started);
  };
  const add = async (first: (server: EngineServer) => Promise<ActionResult>): Promise<Started> => {
    directory ??= mkdtempSync(join(tmpdir(), 'quorate-members-'));
    const id = serverId(`${freshHost()}:2049`);
    const home = { address: hostOf(id), directory, fs: nodeFileSystem, group: hostOf(id), log: listLog([]) };
    const engine = kind.open({ ...settings, servers: [id] }, { ...caller, home });
    await engine.start?.();
    engine.noteLease?.({ untilMs: timers.nowMs() + LEASE_MS, hasGroupState: true, mayHaveUnfenced: false });
    const socket = memberSocketOf(directory, home.group);
    const started = await start({
      id,
      directory,
      socket,
      server: engine.attach(id),
      isListed: (each) => hosts.has(each),
    });
    hosts.set(id, { engine, started });
    done(await first(attach(id)));
    return started;
  };
  return {
    createEngine: () => ({ ...kind.open(settings, caller), attach }),
    startMaster: () => add((server) => server.unfence(OPEN)),
    startReplica: ({ id }) => add((server) => server.follow(id, FOLLOW)),
    stopAll: async () => {
      await Promise.all([...hosts.values()].map(({ engine, started }) => started.stop().then(() => engine.close?.())));
      hosts.clear();
      if (directory !== null) rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
      directory = null;
    },
  };
}

/** Passes a token with each unfence, and waits until the server has heard that it may work. */
function asLocalMonitor(server: EngineServer, started: Started): EngineServer {
  const heard = async (result: ActionResult): Promise<ActionResult> => {
    if (result.isDone && answered(await server.probe(TIMEOUT_MS)).isFenced === false) await started.opened();
    return result;
  };
  const unfence: EngineServer['unfence'] = async (options) => heard(await server.unfence({ ...options, token: 7 }));
  return {
    ...server,
    unfence,
    resume: async (options) => heard(await server.resume(options)),
  };
}

function reports(server: EngineServer, kind: string): Promise<void> {
  return waitFor(`the report ${kind}`, async () => (await server.probe(20)).kind === kind);
}

async function startProgram({ id, directory, socket, server }: Host): Promise<Started> {
  const launch = async (): Promise<ChildProcess> => {
    const launched = fork(join(ROOT, 'test/kit/fleet/member.mjs'), [socket, directory], { execArgv: [] });
    await reports(server, 'answered');
    return launched;
  };
  let child = await launch();
  const write = async (key: string): Promise<boolean> => {
    child.send(key);
    return (await once(child, 'message'))[0] === true;
  };
  const kill = async (signal: NodeJS.Signals): Promise<void> => {
    child.kill(signal);
    // A program shows that it hangs by not sending its next request.
    await reports(server, signal === 'SIGKILL' ? 'refused' : signal === 'SIGSTOP' ? 'silent' : 'answered');
  };
  return {
    id,
    write,
    kill,
    has: (key) => Promise.resolve(existsSync(join(directory, key))),
    restart: async () => {
      await kill('SIGKILL');
      child = await launch();
    },
    opened: () => waitFor('the token', () => write('')),
    stop: () => kill('SIGKILL'),
  };
}

async function startVolume({ id, directory, socket, server, isListed }: Host): Promise<Started> {
  const path = (...names: readonly string[]): string => join(directory, hostOf(id), ...names);
  const script = (verb: string): string[] => [join(ROOT, 'test/kit/fleet/simulated-volume'), verb, directory];
  const changes = {
    promote: script('promote'),
    follow: script('follow'),
    fence: script('fence'),
    unfence: script('unfence'),
  };
  const settings = {
    ...changes,
    check: script('check'),
    position: script('position'),
    reinit: [],
    check_interval: 100,
    timeout: TIMEOUT_MS,
  };
  const env = { PATH: process.env['PATH'], QUORATE_HOST: hostOf(id) };
  const stop = new AbortController();
  mkdirSync(path('data'), { recursive: true });
  const place = { socket, env, timers, isListed, say: () => undefined, signal: stop.signal };
  const running = new CommandAgent({ ...place, settings, leaseMs: LEASE_MS }).run();
  await reports(server, 'answered');
  return {
    id,
    write: (key) => {
      const isExported = existsSync(path('export'));
      if (isExported) writeFileSync(path('export', key), key);
      return Promise.resolve(isExported);
    },
    has: (key) => Promise.resolve(existsSync(path('data', key))),
    kill: () => Promise.resolve(rmSync(path('data'), { recursive: true, maxRetries: 5 })),
    restart: () => Promise.resolve(void mkdirSync(path('data'), { recursive: true })),
    opened: () => Promise.resolve(),
    stop: () => (stop.abort(), running),
  };
}

/** A write stands for a request through the virtual address, which the core gives only to an unfenced master. */
async function startListener({ id, directory, server }: Host): Promise<Started> {
  const listener = createServer((socket) => socket.destroy());
  const restart = () => (listener.listen(2049, hostOf(id)), reports(server, 'answered'));
  await restart();
  return {
    id,
    restart,
    write: async (key) => {
      const isReached = answered(await server.probe(TIMEOUT_MS)).isFenced === false;
      if (isReached) writeFileSync(join(directory, key), key);
      return isReached;
    },
    has: (key) => Promise.resolve(existsSync(join(directory, key))),
    kill: () => (listener.close(), reports(server, 'refused')),
    opened: () => Promise.resolve(),
    stop: () => Promise.resolve(void listener.close()),
  };
}
