import type { Cluster, ClusterPlan } from '../local-hosts/cluster.js';
import { requireFreePorts } from '../local-hosts/free-ports.js';
import type { DemoOptions } from './options.js';
import type { Programs } from '../local-hosts/programs.js';
import { quoratedKind } from '../local-hosts/quorated-kind.js';
import { claimRunDirectory } from '../local-hosts/run-directory.js';
import type { Timers } from '../../src/platform/timers.js';
import { DEMO_ENGINES } from './engines.js';

export const DEMO_GROUP = 'telemetry';

/** Everything that a demo has running, under one folder. */
export interface Stage {
  readonly cluster: Cluster;
  /** Ends all processes and removes the folder. */
  close(): Promise<void>;
}

export interface StageParts {
  readonly options: DemoOptions;
  readonly programs: Programs;
  readonly timers: Timers;
  readonly path: string;
  readonly pid: number;
  /** Ends the start early. */
  readonly stop: AbortSignal;
  readonly say: (text: string) => void;
}

/** Checks ports and folder before anything is started; leaves nothing behind when it fails. */
export async function openStage({ options, programs, path, timers, pid, stop, say }: StageParts): Promise<Stage> {
  const { addresses, dir, downAfterMs } = options;
  const engine = DEMO_ENGINES[options.engine];
  const directory = claimRunDirectory({ dir, owner: { name: 'demo', pid } });
  if (directory.hadStaleRun) say(`Removed the files of a crashed run in ${dir}.`);
  const plan: ClusterPlan = {
    group: DEMO_GROUP,
    addresses,
    dir,
    downAfterMs,
    redisLines: [],
    monitor: quoratedKind(programs),
    timers,
    stop,
    onStart: (handles) => directory.record(handles.map((handle) => ({ name: handle.name, pid: handle.pid() }))),
  };
  try {
    await requireFreePorts({ addresses, serverPort: engine.port, hint: FREE_PORTS_HINT });
    say('Starting three servers and three monitors.');
    const cluster = await engine.start(plan, { ...programs, path });
    return {
      cluster,
      close: async () => {
        await cluster.close();
        directory.remove();
      },
    };
  } catch (error) {
    directory.remove();
    throw error;
  }
}

const FREE_PORTS_HINT =
  'Stop what listens there, or choose other addresses: npm run demo -- --hosts 127.0.1.5,127.0.1.6,127.0.1.7';
