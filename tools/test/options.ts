// The command line of `npm run check`, `npm test` and `npm run test:all`.

import { relative, resolve } from 'node:path';
import { Command, InvalidArgumentError, Option } from '@commander-js/extra-typings';
import { errorMessage } from '../../src/platform/errors.js';
import { ROOT } from '../root.js';
import type { History } from './history.js';
import { STAGES, SUITES, chooseSuites, filesOf, namesUpTo, type Stage, type Suite } from './suites.js';

export interface TestOptions {
  readonly suites: readonly Suite[];
  /** The names of the suites that `--resume` skips. */
  readonly passedBefore: ReadonlySet<string>;
  readonly selection: Selection;
  /** False if the run selects tests or other programs, and therefore proves no suite. */
  readonly isRecorded: boolean;
  /** Whether a suite that is not run fails the run. */
  readonly isStrict: boolean;
  readonly wantsList: boolean;
}

export interface Selection {
  /** A regular expression for the full titles of the tests. */
  readonly grep: string | null;
  /** Test files and directories, relative to the root of the checkout. Without any, all files of a suite run. */
  readonly paths: readonly string[];
}

export interface Surroundings {
  readonly env: NodeJS.ProcessEnv;
  readonly history: Pick<History, 'commit' | 'resolve' | 'passedAt'>;
  /** Receives the help and the usage errors. */
  readonly write: (text: string) => void;
}

export const COMMAND_OF: Readonly<Record<Stage, string>> = {
  check: 'npm run check',
  test: 'npm test',
  all: 'npm run test:all',
};

/** With one of these, a suite tests other programs, seeds or data than usual. */
const VARIABLES = ['ONLY', 'QUORATE_DEB', 'POSTGRES_BIN', 'MONGOD_BIN', 'RUNS', 'CORE_RUNS', 'FRESH_SEED', 'DATA_GB'];

/** Throws a `CommanderError` after it has written the help or a usage error. */
export function readOptions(args: readonly string[], { env, history, write }: Surroundings): TestOptions {
  const command = new Command('npm run test:all --')
    .description('Runs test suites, and ends with a table. npm test and npm run check take the same arguments.')
    .argument('[suites...]', 'run only these suites, or these files and directories below test/')
    .addOption(new Option('--stage <stage>').choices(STAGES).makeOptionMandatory().hideHelp())
    .option('--list', 'list the suites instead of running them')
    .option('--resume [commit]', 'skip the suites that have passed at this commit or since (default: HEAD)')
    .option('-g, --grep <pattern>', 'run only the tests whose titles match, and record nothing', checkPattern)
    .option('--strict', 'fail if a suite is not run (default for named suites, and with CI=true except in test:all)')
    .configureOutput({ writeOut: write, writeErr: write })
    .exitOverride()
    .parse(args, { from: 'user' });
  const [words] = command.processedArgs;
  const paths = words.filter((word) => word.includes('/')).map((path) => relative(ROOT, resolve(ROOT, path)));
  const names = words.filter((word) => !word.includes('/'));
  const { stage, list, resume, grep, strict } = command.opts();
  const deviation = paths.length > 0 ? 'files' : grep === undefined ? VARIABLES.find((name) => name in env) : '--grep';
  const passedAt = (revision: string | true): ReadonlySet<string> => {
    if (deviation !== undefined) return command.error(`error: --resume cannot be used with ${deviation}`);
    if (history.commit === null)
      return command.error('error: --resume needs a clean checkout of a commit; commit the changes first');
    const commit = revision === true ? history.commit : history.resolve(revision);
    if (commit === null) return command.error(`error: ${revision} is neither HEAD nor a commit before it`);
    return history.passedAt(commit);
  };
  const unknown = names.find((wanted) => !SUITES.some(({ name }) => name === wanted));
  if (unknown !== undefined) command.error(`error: there is no suite ${unknown}; --list shows the suites`);
  const candidates = names.length > 0 ? names : namesUpTo(stage);
  const having = (wanted: readonly string[]) =>
    candidates.filter((candidate) =>
      SUITES.some((suite) => suite.name === candidate && filesOf(suite).some((file) => isBelow(file, wanted))),
    );
  const empty = paths.find((path) => having([path]).length === 0);
  if (empty !== undefined)
    command.error(`error: ${empty} has no test of ${names.join(', ') || COMMAND_OF[stage]}${adviceFor(empty)}`);
  const chosen = paths.length > 0 ? having(paths) : candidates;
  const idle = names.find((name) => !chosen.includes(name));
  if (idle !== undefined)
    command.error(`error: the suite ${idle} has no test in ${paths.join(', ')}; run it separately`);
  return {
    suites: chooseSuites(SUITES, chosen),
    passedBefore: resume === undefined ? new Set() : passedAt(resume),
    selection: { grep: grep ?? null, paths },
    isRecorded: deviation === undefined,
    isStrict: strict === true || words.length > 0 || (env['CI'] === 'true' && stage !== 'all'),
    wantsList: list === true,
  };
}

function checkPattern(pattern: string): string {
  try {
    return new RegExp(pattern).source;
  } catch (error) {
    throw new InvalidArgumentError(errorMessage(error));
  }
}

/** Empty if no suite has a test below the path. */
function adviceFor(path: string): string {
  const suite = SUITES.find((each) => filesOf(each).some((file) => isBelow(file, [path])));
  return suite === undefined ? '' : `; run: ${COMMAND_OF[suite.stage]} -- ${path}`;
}

/** Whether the file is one of these paths, or is in one of these directories. */
export function isBelow(file: string, paths: readonly string[]): boolean {
  return paths.some((path) => file === path || file.startsWith(path.replace(/\/?$/, '/')));
}
