import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Engine, EngineServer } from '../../../src/engines/contract/engine.js';
import { createRedisEngine } from '../../../src/engines/redis/engine.js';
import { createFencer, type Fencer, type FencerOptions } from '../../../src/host/fence/fencer.js';
import { createPortBlock } from '../../../src/host/fence/port-block.js';
import type { FenceAttempt } from '../../../src/host/fence/method.js';
import { createCoprocessPool, type LineCoprocess } from '../../../src/platform/processes/coprocess.js';
import { nodeFileSystem, type FileSystem } from '../../../src/platform/files/file-system.js';
import { uptimeAfter } from '../../../src/platform/processes/uptime.js';
import { systemTimers } from '../../../src/platform/timers.js';
import type { RedisProcess } from '../../kit/servers/redis-server.js';
import { listLog } from '../../kit/list-log.js';

const WITHOUT_NFTABLES: LineCoprocess = {
  ask: async () => ({ isAnswered: true, line: 'skipped nftables (the program nft) is not installed' }),
  close: async () => undefined,
};

/** Fencers as monitors run them, without nftables, each with its connection to one server. */
export class FencerBed {
  readonly reports: FenceAttempt[] = [];
  readonly lines: string[] = [];
  readonly #servers: EngineServer[] = [];
  /** For the fencers that are started from now on. */
  options: Pick<FencerOptions, 'watchdogs' | 'isBusy'> = {};
  #directory = '';

  async open(): Promise<void> {
    this.#directory = await mkdtemp(join(tmpdir(), 'quorate-fencer-'));
  }

  async close(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.close()));
    // The new limits of a server may still be on their way to the disk.
    await rm(this.#directory, { recursive: true, maxRetries: 5 });
  }

  /** A monitor that starts: it knows the limits on disk, and has connected to the server once. */
  async start(
    server: RedisProcess,
    fs: FileSystem = nodeFileSystem,
    nftables: LineCoprocess = WITHOUT_NFTABLES,
  ): Promise<{ engine: Engine; fencer: Fencer; toServer: EngineServer }> {
    const log = listLog(this.lines);
    const engine = createRedisEngine({
      auth: { user: null, password: null },
      tls: null,
      replicaTimeoutSeconds: 13,
      home: { directory: this.#directory, group: 'telemetry', fs, log },
      clientName: 'quorate-test',
      timers: systemTimers,
    });
    await engine.start?.();
    const toServer = engine.attach(server.id);
    this.#servers.push(toServer);
    const fencer = createFencer({
      ...this.options,
      engine,
      portBlock: createPortBlock(() => nftables),
      hasPacketFilter: nftables !== WITHOUT_NFTABLES,
      timers: systemTimers,
      nowUnixMs: Date.now,
      uptimeAfter,
      log,
      onFenceAttempt: (report) => this.reports.push(report),
      openProcesses: () => createCoprocessPool({ timers: systemTimers, log })('quorate-process'),
    });
    fencer.attach(toServer);
    await toServer.probe(5000);
    return { engine, fencer, toServer };
  }

  /** The fencing methods that were tried, as `fencing method result`. */
  methods(): string[] {
    return this.reports.map(({ method, result }) => `${method} ${result}`);
  }
}
