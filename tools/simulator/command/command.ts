// `npm run simulate`: parses the options, and runs random worlds or the exhaustive search.

import { Command, CommanderError, Option } from '@commander-js/extra-typings';
import { rate } from './report.js';
import { runKernelAlone, runPairs, runWhole } from './run-in-order.js';
import { createProgress, PROGRAM, runSeeds, UNLIMITED, type Simulation } from './run-seeds.js';
import type { Io } from '../../../src/cli/terminal/io.js';
import { renderJson } from '../../../src/cli/terminal/json-output.js';
import { AppError, EXIT } from '../../../src/platform/errors.js';
import { usableProcessors } from '../../processors.js';
import type { BreakableRule } from '../model/rules.js';
import { FENCES } from '../scenario/variants.js';
import { shorten } from '../world/trace.js';
import { runExhaustively, type PlanResult } from '../exhaustive/plans.js';
import { RULES, isRule } from '../model/rules.js';

const EXHAUSTIVE_TIMEOUT_MS = 600_000;

/** Returns the exit code. */
export async function runSimulator(args: readonly string[], io: Io): Promise<number> {
  try {
    const flags = parseFlags(args, io);
    const simulation = toSimulation(flags);
    const budget = parseInteger('--budget', flags.budget, [100, 10_000_000]) ?? 100_000;
    if (flags.whole === true) return await runWhole(io, simulation);
    if (flags.pairs === true) return await runPairs(io, simulation);
    if (flags.kernel === true) return await runKernelAlone(io, simulation);
    return flags.exhaustive === true ? search(io, simulation, budget) : await runSeeds(io, simulation);
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
    if (!(error instanceof AppError) || error.code !== 'E_USAGE') throw error;
    io.stderr.write(`error: ${error.message}\n`);
    return EXIT.usage;
  }
}

type Flags = ReturnType<typeof parseFlags>;

function parseFlags(args: readonly string[], io: Io) {
  return new Command(PROGRAM)
    .option('--seeds <count>', 'number of worlds (default: 100)')
    .option('--from <seed>', 'first seed (default: 1)')
    .option('--seed <seed>', 'run only this seed')
    .option('--jobs <count>', 'number of threads or processes (default: one per core)')
    .option('--monitors <count>', 'monitors per world, 2 to 7')
    .option('--servers <count>', 'servers per world')
    .option('--mixed', 'cycle through all kinds of worlds')
    .option('--arbiters', 'leave some monitors without a server')
    .option('--members', 'add and remove hosts')
    .option('--settings', 'change timeouts, the quorum and the numbers of replicas, host by host')
    .option('--sync', 'use synchronous commits')
    .option('--policies', 'use confirm_delay, manual rejoin, pauses, drains and clock jumps')
    .option('--tokens', 'issue fencing tokens')
    .option('--large-data', 'let servers save, load and block for long, and restart from old snapshots')
    .option('--fixed-master', 'use two hosts with a fixed master')
    .option('--reset', 'lose a majority in the end, and reset the cluster')
    .option('--groups <count>', 'groups per monitor, on shared links (default: 1)')
    .option('--upgrades', 'install other builds and raise the feature level, without servers')
    .addOption(new Option('--clocks <drift>', 'drift relative to the lease margin').choices(['within', 'beyond']))
    .addOption(new Option('--actions <scope>', 'which monitors can act on a server').choices(['any', 'local']))
    .addOption(new Option('--fence <method>', 'what stops a master whose monitor is dead').choices(FENCES))
    .option('--without <rule...>', 'disable safety rules, to test the checkers')
    .option('--stop', 'stop at the first violation')
    .option('--whole', 'run whole monitors, and commands of ts against each other')
    .option('--pairs', 'interrupt each operation at each step, and give a second command')
    .option('--kernel', 'run the safety kernel alone, under a random policy')
    .option('--exhaustive', 'explore all interleavings of a small world')
    .option('--budget <states>', 'maximum number of states to explore (default: 100000)')
    .option('--trace', 'print the full trace of the last world')
    .option('--json', 'print JSON')
    .configureOutput({ writeOut: (text) => io.stdout.write(text), writeErr: (text) => io.stderr.write(text) })
    .exitOverride()
    .parse(args, { from: 'user' })
    .opts();
}

/** Throws E_USAGE. */
function toSimulation(flags: Flags): Simulation {
  const { monitors, servers, clocks, without } = flags;
  const seed = parseInteger('--seed', flags.seed, [0, UNLIMITED]);
  const scenario = toScenario(flags);
  const kind = kindArgs(flags);
  const world = [...toArgs({ monitors, servers }), ...kind, ...toArgs({ upgrades: flags.upgrades })];
  if (flags.upgrades === true) rejectWith('--upgrades', kind);
  if (flags.mixed === true) rejectWith('--mixed', world);
  if (flags.exhaustive === true)
    rejectWith('--exhaustive', [
      ...world,
      ...toArgs({ mixed: flags.mixed, seed: flags.seed, seeds: flags.seeds, from: flags.from, clocks }),
      ...toArgs({ jobs: flags.jobs, trace: flags.trace, stop: flags.stop }),
    ]);
  if (flags.pairs === true) rejectWith('--pairs', toArgs({ whole: flags.whole, kernel: flags.kernel }));
  if (flags.whole === true || flags.pairs === true)
    rejectWith(flags.whole === true ? '--whole' : '--pairs', [
      ...world,
      ...toArgs({ mixed: flags.mixed, exhaustive: flags.exhaustive, clocks, without }),
    ]);
  if (flags.kernel === true)
    rejectWith('--kernel', [
      ...world,
      ...toArgs({ mixed: flags.mixed, exhaustive: flags.exhaustive, whole: flags.whole, jobs: flags.jobs, clocks }),
    ]);
  const conflict = findConflict(flags);
  if (conflict !== null) throw new AppError('E_USAGE', conflict);
  return {
    from: seed ?? parseInteger('--from', flags.from, [0, UNLIMITED]) ?? 1,
    seeds: seed === null ? (parseInteger('--seeds', flags.seeds, [1, 10_000_000]) ?? 100) : 1,
    jobs: parseInteger('--jobs', flags.jobs, [1, 64]) ?? usableProcessors(),
    scenario,
    rules: new Set(without?.map(parseRule)),
    stopsAtViolation: flags.stop === true,
    isTraced: flags.trace === true,
    isJson: flags.json === true,
    worldArgs: [...world, ...toArgs({ mixed: flags.mixed, clocks, without })],
  };
}

function toScenario(flags: Flags): Simulation['scenario'] {
  const monitors = parseInteger('--monitors', flags.monitors, [2, 7]);
  return {
    monitors,
    servers: parseInteger('--servers', flags.servers, [2, monitors ?? 7]),
    isMixed: flags.mixed === true,
    hasArbiters: flags.arbiters === true,
    hasMemberChanges: flags.members === true,
    hasSettingsChanges: flags.settings === true,
    isSynchronous: flags.sync === true,
    hasPolicies: flags.policies === true,
    hasTokens: flags.tokens === true,
    hasLargeData: flags.largeData === true,
    hasFixedMaster: flags.fixedMaster === true,
    hasReset: flags.reset === true,
    groups: parseInteger('--groups', flags.groups, [1, 100]) ?? 1,
    hasUpgrades: flags.upgrades === true,
    hasLocalActions: flags.actions === 'local',
    fence: flags.fence ?? 'guard',
    hasExcessiveDrift: flags.clocks === 'beyond',
  };
}

/** The given options that choose a kind of world with servers. */
function kindArgs(flags: Flags): string[] {
  const { arbiters, members, settings, sync, policies, tokens, groups, actions, fence } = flags;
  return [
    ...toArgs({ arbiters, members, settings, sync, policies, tokens, groups, actions, fence }),
    ...toArgs({ 'fixed-master': flags.fixedMaster, 'large-data': flags.largeData, reset: flags.reset }),
  ];
}

function parseInteger(name: string, text: string | undefined, [min, max]: [number, number]): number | null {
  if (text === undefined) return null;
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  const range = max === UNLIMITED ? `of at least ${min}` : `from ${min} to ${max}`;
  throw new AppError('E_USAGE', `${name} must be an integer ${range}, not "${text}"`);
}

/** Turns parsed options back into command-line arguments. */
function toArgs(flags: Readonly<Record<string, string | true | string[] | undefined>>): string[] {
  return Object.entries(flags).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`].concat(value === true ? [] : value),
  );
}

function rejectWith(option: string, [other]: readonly string[]): void {
  if (other !== undefined) throw new AppError('E_USAGE', `${option} and ${other} cannot be used together`);
}

function findConflict(flags: Flags): string | null {
  const { arbiters, monitors = 7, servers = 0, members, sync, tokens, fence } = flags;
  if (arbiters === true && Number(servers) >= Number(monitors)) return '--arbiters needs more monitors than servers';
  if (Number(flags.groups) > 1 && (fence ?? 'guard') !== 'guard') return '--groups needs --fence guard';
  const [sized] = toArgs({ arbiters, members, groups: flags.groups, monitors: flags.monitors, servers: flags.servers });
  if (flags.fixedMaster === true && sized !== undefined) return `--fixed-master and ${sized} cannot be used together`;
  const [lasting] = toArgs({
    members,
    sync,
    settings: flags.settings,
    groups: flags.groups,
    'fixed-master': flags.fixedMaster,
  });
  if (flags.reset === true && lasting !== undefined) return `--reset and ${lasting} cannot be used together`;
  const [local] = toArgs({ sync, tokens });
  return local !== undefined && flags.actions === 'any' ? `${local} needs --actions local` : null;
}

function parseRule(name: string): BreakableRule {
  if (isRule(name)) return name;
  throw new AppError('E_USAGE', `there is no rule "${name}"; the rules are ${Object.keys(RULES).join(', ')}`);
}

function search(io: Io, { rules, isJson }: Simulation, budget: number): number {
  const { nowMs, report } = createProgress(io);
  const onProgress = (name: string, states: number): void => report(`${name}: ${states} states`);
  const results = runExhaustively({ rules, budget, timeoutMs: EXHAUSTIVE_TIMEOUT_MS, nowMs, onProgress });
  const plans = results.map((result) => ({ ...result, statesPerSecond: rate(result.states, result.ms) }));
  io.stdout.write(isJson ? renderJson({ plans }) : `${results.map(renderPlan).join('\n')}\n`);
  return results.some(({ violation }) => violation !== null) ? EXIT.failed : EXIT.ok;
}

function renderPlan(result: PlanResult): string {
  const { name, states, isComplete, maxDepth, ms, violation } = result;
  const extent = isComplete ? 'complete' : 'incomplete';
  const speed = `${rate(states, ms).toFixed(0)} states/s`;
  const line = `${name}: ${states} states, ${extent}, ${maxDepth} steps deep, ${speed}`;
  if (violation === null) return line;
  const path = violation.path.map((label) => `  ${shorten(label)}`).join('\n');
  return `${line}\nviolates ${violation.rule}: ${shorten(violation.text)}, after these steps:\n${path}`;
}
