// The table of test suites, from which `npm run check`, `npm test` and `npm run test:all` take what they run.

import { randomInt } from 'node:crypto';
import { cgroupObstacle } from '../../test/kit/lab/hosts/permission.js';
import { micromambaObstacle, namespaceObstacle } from './needs.js';

/** A program and its arguments. It runs in the root of the checkout. */
export type CommandLine = readonly [program: string, ...args: string[]];

export interface Suite {
  readonly name: string;
  readonly summary: string;
  /** The first of the three commands that runs the suite. Each also runs the suites of those before it. */
  readonly stage: Stage;
  /** Each returns null if this machine can run the suite, and otherwise the reason with its remedy. */
  readonly needs?: readonly (() => string | null)[];
  /** Commands that install what the suite uses. If one fails, this machine cannot run the suite. */
  readonly setup?: readonly CommandLine[];
  /** The name of an earlier suite, which must pass in the same run. */
  readonly after?: string;
  readonly work: Work;
}

export type Work =
  | { readonly kind: 'command'; readonly command: () => CommandLine }
  /** `files` are glob patterns; mocha expands braces only in one that also has a `*`. `command` starts mocha. */
  | { readonly kind: 'mocha'; readonly files: readonly string[]; readonly command: CommandLine };

export const STAGES = ['check', 'test', 'all'] as const;
export type Stage = (typeof STAGES)[number];

export const MOCHA = 'node_modules/mocha/bin/mocha.js';
const NODE_24 = ['npx', '--yes', '-p', 'node@24', 'node'] as const;
const FRESH_SEEDS = 2000;

const ON_LOOPBACK = { after: 'build', setup: [setUp('test')] } as const;
const IN_NAMESPACES = { ...ON_LOOPBACK, needs: [namespaceObstacle] } as const;

/** In the order in which they run. */
export const SUITES: readonly Suite[] = [
  { name: 'build', summary: 'compiles the product', stage: 'check', work: script('build') },
  { name: 'format', summary: 'checks the format of the source', stage: 'check', work: script('format:check') },
  { name: 'lint', summary: 'runs oxlint and knip', stage: 'check', after: 'build', work: script('lint') },
  {
    name: 'types',
    summary: 'checks the types of tests and tools',
    stage: 'check',
    after: 'build',
    work: script('types'),
  },
  {
    name: 'unit',
    summary: 'the tests that need no servers',
    stage: 'check',
    after: 'build',
    work: mocha(['test/unit/**/*.test.ts'], ['--parallel', '--jobs', '2']),
  },
  {
    name: 'simulation',
    summary: 'whole monitors on virtual time',
    stage: 'check',
    after: 'build',
    work: mocha(['test/simulation/**/*.test.ts'], ['--parallel', '--jobs', '2']),
  },
  {
    name: 'process',
    summary: 'real servers and monitors on loopback addresses',
    stage: 'test',
    ...ON_LOOPBACK,
    work: mocha(['test/process/**/*.test.ts']),
  },
  {
    name: 'lab',
    summary: 'faults between hosts that are network namespaces',
    stage: 'test',
    ...IN_NAMESPACES,
    work: mocha(['test/lab/**/*.test.ts']),
  },
  {
    name: 'install',
    summary: 'the packages and the quick start on stock hosts',
    stage: 'test',
    ...IN_NAMESPACES,
    work: mocha(['test/install/**/*.test.ts']),
  },
  {
    name: 'guides',
    summary: 'PostgreSQL, Valkey, two hosts and the shared volume on stock hosts',
    stage: 'all',
    ...IN_NAMESPACES,
    work: mocha(['test/install/{postgres*,shared-volume,two-hosts,valkey}.long.ts']),
  },
  {
    name: 'packages',
    summary: 'the RPM, the image and lintian',
    stage: 'all',
    ...IN_NAMESPACES,
    setup: [setUp('test'), setUp('lintian')],
    work: mocha(['test/install/package-formats.long.ts']),
  },
  {
    name: 'acceptance',
    summary: 'the five reference deployments',
    stage: 'all',
    ...IN_NAMESPACES,
    work: mocha(['test/install/acceptance/*.long.ts']),
  },
  {
    name: 'engines',
    summary: "PostgreSQL's edge cases, Galera, MongoDB, RabbitMQ and application groups",
    stage: 'all',
    ...IN_NAMESPACES,
    work: mocha(['test/lab/{clusters,postgres}/*.long.ts']),
  },
  {
    name: 'addresses',
    summary: 'virtual addresses with HAProxy, keepalived and hooks',
    stage: 'all',
    ...IN_NAMESPACES,
    work: mocha(['test/lab/{addresses,keepalived}/*.long.ts']),
  },
  {
    name: 'faults',
    summary: 'rare and random faults, and the slow tests on loopback addresses',
    stage: 'all',
    ...IN_NAMESPACES,
    work: mocha(['test/lab/faults/*.long.ts', 'test/process/**/*.long.ts']),
  },
  {
    name: 'sentinel',
    summary: 'the writes that Quorate and Redis Sentinel keep',
    stage: 'all',
    ...IN_NAMESPACES,
    work: mocha(['test/install/sentinel/*.long.ts']),
  },
  {
    name: 'device',
    summary: 'a watchdog device in QEMU',
    stage: 'all',
    ...ON_LOOPBACK,
    setup: [setUp('test'), setUp('device')],
    work: mocha(['test/install/device/*.long.ts']),
  },
  {
    name: 'docker',
    summary: 'three hosts in containers',
    stage: 'all',
    ...IN_NAMESPACES,
    setup: [setUp('test'), setUp('docker')],
    work: mocha(['test/install/docker/*.long.ts']),
  },
  {
    name: 'kubernetes',
    summary: 'the Helm chart on a cluster of three nodes',
    stage: 'all',
    after: 'build',
    needs: [namespaceObstacle, cgroupObstacle, micromambaObstacle],
    setup: [setUp('kubernetes')],
    work: mocha(['test/install/kubernetes/*.long.ts']),
  },
  {
    name: 'seeds',
    summary: `${FRESH_SEEDS} simulated worlds, from a random seed`,
    stage: 'all',
    after: 'build',
    work: { kind: 'command', command: simulateFreshSeeds },
  },
  {
    name: 'node24',
    summary: 'the unit tests and some process tests on Node 24',
    stage: 'all',
    after: 'build',
    setup: [setUp('test'), [...NODE_24, '--version']],
    work: {
      kind: 'mocha',
      files: ['test/{unit,process/{access,engines/redis}}/**/*.test.ts'],
      command: [...NODE_24, MOCHA],
    },
  },
];

/** The suites with these names and those that they come after, in the order of the table. */
export function chooseSuites(table: readonly Suite[], names: readonly string[]): readonly Suite[] {
  const chosen = new Set(names);
  for (const { name, after } of table.toReversed()) if (chosen.has(name) && after !== undefined) chosen.add(after);
  return table.filter(({ name }) => chosen.has(name));
}

/** The names of the suites of this stage and of the earlier ones. */
export function namesUpTo(last: Stage): readonly string[] {
  return SUITES.filter(({ stage }) => STAGES.indexOf(stage) <= STAGES.indexOf(last)).map(({ name }) => name);
}

/** The build is a suite of its own, so that a compiler error is not taken for a fault of the machine. */
function setUp(purpose: string): CommandLine {
  return ['node', 'bin/setup', '--no-build', purpose];
}

function script(name: string): Work {
  return { kind: 'command', command: () => ['npm', 'run', '-s', name] };
}

function mocha(files: readonly string[], flags: readonly string[] = []): Work {
  return { kind: 'mocha', files, command: ['node', MOCHA, ...flags] };
}

function simulateFreshSeeds(): CommandLine {
  const from = String(randomInt(2 ** 31));
  return ['npm', 'run', '-s', 'simulate', '--', '--mixed', '--seeds', String(FRESH_SEEDS), '--from', from];
}
