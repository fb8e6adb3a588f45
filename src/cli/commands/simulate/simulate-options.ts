import { AppError } from '../../../platform/errors.js';
import { RULES, isRule } from '../../../simulator/rule-names.js';
import { FENCES } from '../../../simulator/scenario/fences.js';
import type { ScenarioOptions } from '../../../simulator/scenario/scenario.js';
import type { BreakableRule } from '../../../simulator/model/site.js';
import type { SimulateWords } from '../../client/options.js';

/** The options of `ts simulate`, checked. */
export interface SimulateSettings {
  readonly from: number;
  readonly seeds: number;
  /** Number of threads; null: one for each core. */
  readonly jobs: number | null;
  readonly scenario: ScenarioOptions;
  readonly rules: ReadonlySet<BreakableRule>;
  readonly isStopping: boolean;
  readonly isTraced: boolean;
  readonly isExhaustive: boolean;
  readonly budget: number;
  readonly isJson: boolean;
}

const MAX = Number.MAX_SAFE_INTEGER;

/** The options that `--mixed` leaves to the seed. */
const CHOSEN_BY_SEED = [
  'monitors',
  'servers',
  'arbiters',
  'foreign',
  'members',
  'sync',
  'policies',
  'tokens',
  'leases',
  'acts',
  'fence',
] as const;

/** Reads the words of the command line. Throws AppError E_USAGE. */
export function readSimulateOptions(words: SimulateWords): SimulateSettings {
  const only = words.seed === undefined ? null : readWhole('--seed', words.seed, { least: 0, most: MAX });
  const monitors = readOptional('--monitors', words.monitors, { least: 2, most: 7 });
  const servers = readOptional('--servers', words.servers, { least: 2, most: monitors ?? 7 });
  const hasArbiters = words.arbiters === true;
  if (hasArbiters && servers !== null && servers >= (monitors ?? 7)) {
    throw wrong('--arbiters needs more monitors than servers', 'Give fewer --servers, or none.');
  }
  if (words.members === true && words.leases === 'no') {
    throw wrong('--members needs leases', 'Where leases are off, Quorate does not change members.');
  }
  if (words.members === true && words.foreign === true) {
    throw wrong('--members and --foreign cannot be used together', 'Foreign voters are discovered, not added.');
  }
  if (words.acts === 'own-host' && words.foreign === true) {
    throw wrong('--acts own-host and --foreign cannot be used together', 'Foreign voters act for no leader.');
  }
  if ((words.fence ?? 'none') !== 'none' && (words.leases === 'no' || words.foreign === true)) {
    throw wrong('--fence needs leases', 'Leave out --foreign and --leases.');
  }
  const atHome = (['sync', 'tokens'] as const).find((name) => words[name] === true);
  if (atHome !== undefined && (words.foreign === true || words.leases === 'no' || words.acts === 'anywhere')) {
    throw wrong(
      `--${atHome} needs leases, and servers that only their own host changes`,
      'Leave out --foreign, --leases and --acts.',
    );
  }
  const chosen = CHOSEN_BY_SEED.find((name) => words[name] !== undefined);
  if (words.mixed === true && chosen !== undefined) {
    throw wrong(`--mixed and --${chosen} cannot be used together`, 'With --mixed the seed chooses the kind of world.');
  }
  return {
    from: only ?? readOptional('--from', words.from, { least: 0, most: MAX }) ?? 1,
    seeds: only === null ? (readOptional('--seeds', words.seeds, { least: 1, most: 10_000_000 }) ?? 100) : 1,
    jobs: readOptional('--jobs', words.jobs, { least: 1, most: 64 }),
    scenario: {
      monitors,
      servers,
      isMixed: words.mixed === true,
      hasArbiters,
      hasForeign: words.foreign === true,
      hasMemberChanges: words.members === true,
      isSynchronous: words.sync === true,
      hasPolicies: words.policies === true,
      hasTokens: words.tokens === true,
      hasLeases: readChoice('--leases', words.leases ?? 'yes', ['yes', 'no']) === 'yes',
      isActedOnAtHome: readChoice('--acts', words.acts ?? 'anywhere', ['anywhere', 'own-host']) === 'own-host',
      fence: readChoice('--fence', words.fence ?? 'none', FENCES),
      hasWildClocks: readChoice('--clocks', words.clocks ?? 'within', ['within', 'beyond']) === 'beyond',
    },
    rules: new Set((words.without ?? []).map(readRule)),
    isStopping: words.stop === true,
    isTraced: words.trace === true,
    isExhaustive: words.exhaustive === true,
    budget: readOptional('--budget', words.budget, { least: 100, most: 10_000_000 }) ?? 100_000,
    isJson: words.json === true,
  };
}

interface Range {
  readonly least: number;
  readonly most: number;
}

function readOptional(name: string, text: string | undefined, range: Range): number | null {
  return text === undefined ? null : readWhole(name, text, range);
}

function readWhole(name: string, text: string, { least, most }: Range): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= least && value <= most) return value;
  const range = most === MAX ? `of at least ${least}` : `from ${least} to ${most}`;
  throw wrong(`${name} needs a whole number ${range}, not "${text}"`, 'See ts simulate --help.');
}

function readChoice<T extends string>(name: string, text: string, choices: readonly T[]): T {
  const choice = choices.find((each) => each === text);
  if (choice !== undefined) return choice;
  throw wrong(`${name} needs ${choices.join(' or ')}, not "${text}"`, 'See ts simulate --help.');
}

function readRule(word: string): BreakableRule {
  if (isRule(word)) return word;
  throw wrong(`there is no rule "${word}"`, `The rules are ${Object.keys(RULES).join(', ')}.`);
}

function wrong(text: string, hint: string): AppError {
  return new AppError('E_USAGE', text, { hint });
}
