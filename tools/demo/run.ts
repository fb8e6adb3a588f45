// The demo from start to finish: starts the cluster, runs the tour or the interactive session, and cleans up.

import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { AppError, EXIT, errorStack } from '../../src/platform/errors.js';
import type { Timers } from '../../src/platform/timers.js';
import { findPrograms, type Programs } from '../local-hosts/programs.js';
import { tsCommand } from '../local-hosts/ts-command.js';
import type { Cluster, ClusterPlan } from '../local-hosts/cluster.js';
import { requireFreePorts } from '../local-hosts/free-ports.js';
import { quoratedKind } from '../local-hosts/monitor-process.js';
import { claimRunDirectory } from '../local-hosts/run-directory.js';
import { ROOT } from '../root.js';
import { DEMO_USAGE, readDemoOptions, type DemoOptions } from './options.js';
import { runInteractive } from './interactive.js';
import { runTour, stepText, type TourStep } from './tour.js';
import { DEMO_ENGINES, DEMO_GROUP } from './engines.js';

/** The process environment of the demo. */
export interface DemoEnvironment {
  readonly args: readonly string[];
  readonly tempDir: string;
  readonly path: string;
  readonly node: string;
  readonly pid: number;
  readonly startDir: string;
  readonly timers: Timers;
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** Aborted when the user stops the demo. */
  readonly stop: AbortSignal;
}

/** The shell convention for a process that was ended by Ctrl-C. */
const EXIT_INTERRUPTED = 130;

/** Resolves with the exit code; never rejects. */
export async function runDemo(env: DemoEnvironment): Promise<number> {
  try {
    const options = readDemoOptions(env);
    if (!options.wantsHelp) return await run(env, options);
    env.out(DEMO_USAGE);
    return EXIT.ok;
  } catch (error) {
    env.err(`demo: ${errorText(error)}\n`);
    return error instanceof AppError && error.code === 'E_USAGE' ? EXIT.usage : EXIT.failed;
  }
}

async function run(env: DemoEnvironment, options: DemoOptions): Promise<number> {
  const programs = findPrograms(env);
  const say = (text: string) => (options.isJson ? env.err : env.out)(`${text}\n`);
  const demo = await startDemoCluster({ ...env, options, programs, say });
  try {
    if (options.isTour) return await tour(env, demo, programs, options);
    const ts = tsCommand({ ...programs, monitors: options.addresses });
    const session = { ...env, cluster: demo.cluster, engine: DEMO_ENGINES[options.engine], ts, say };
    await Promise.race([runInteractive(session), whenAborted(env.stop)]);
    return EXIT.ok;
  } finally {
    if (!options.isTour) say('Stopping.');
    await demo.close();
  }
}

async function tour(
  env: DemoEnvironment,
  { cluster }: DemoCluster,
  programs: Programs,
  options: DemoOptions,
): Promise<number> {
  const steps: TourStep[] = [];
  const onStep = (step: TourStep) => {
    if (env.stop.aborted) return;
    steps.push(step);
    if (!options.isJson) env.out(`${stepText(step)}\n`);
  };
  let reason: string | null = null;
  try {
    const ts = tsCommand({ ...programs, monitors: options.addresses });
    const wholeTour = runTour({
      cluster,
      engine: DEMO_ENGINES[options.engine],
      group: DEMO_GROUP,
      ts,
      timers: env.timers,
      onStep,
    });
    await Promise.race([wholeTour, whenAborted(env.stop).then(() => env.stop.throwIfAborted())]);
  } catch (error) {
    reason = errorText(error);
    env.err(`demo: ${reason}\n`);
  }
  if (options.isJson) env.out(`${JSON.stringify({ ok: reason === null, reason, steps }, null, 2)}\n`);
  if (reason === null) return EXIT.ok;
  return env.stop.aborted ? EXIT_INTERRUPTED : EXIT.failed;
}

function whenAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

function errorText(error: unknown): string {
  if (!(error instanceof AppError)) return errorStack(error);
  const because = error.cause instanceof Error ? error.cause.message : '';
  const cause = error.message.includes(because) ? '' : ` (${because})`;
  return `${error.message}${cause}${error.hint === '' ? '' : `\n${error.hint}`}`;
}

/** The cluster and its working directory. */
interface DemoCluster {
  readonly cluster: Cluster;
  /** Stops all processes and removes the directory. */
  close(): Promise<void>;
}

interface StartOptions {
  readonly options: DemoOptions;
  readonly programs: Programs;
  readonly timers: Timers;
  readonly path: string;
  readonly pid: number;
  /** Cancels the start. */
  readonly stop: AbortSignal;
  readonly say: (text: string) => void;
}

/** Checks the ports and the directory before it starts anything, and cleans up if it fails. */
async function startDemoCluster({
  options,
  programs,
  path,
  timers,
  pid,
  stop,
  say,
}: StartOptions): Promise<DemoCluster> {
  const { addresses, dir, downAfterMs } = options;
  const engine = DEMO_ENGINES[options.engine];
  const directory = claimRunDirectory({ dir, owner: { name: 'demo', pid } });
  if (directory.hadStaleRun) say(`Removed files left by a crashed run in ${dir}.`);
  const plan: ClusterPlan = {
    group: DEMO_GROUP,
    addresses,
    dir,
    downAfterMs,
    redisLines: [`include "${join(ROOT, 'conf/redis-managed.conf')}"`],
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
  'Free these ports, or use other addresses: npm run demo -- --hosts 127.0.1.5,127.0.1.6,127.0.1.7';
