import { expect } from 'chai';
import { runSeed } from '../../../tools/simulator/run-seed.js';
import { drawScenario, type ScenarioOptions } from '../../../tools/simulator/scenario/scenario.js';
import type { BreakableRule } from '../../../tools/simulator/model/rules.js';
import { Violation } from '../../../tools/simulator/model/violation.js';
import { ANY_WORLD } from '../../kit/worlds/any-world.js';
import { SCRIPTS } from './sabotage-scripts.js';

/** The checker that must report a violation when the rule is disabled, within how many seeds, and in which worlds. */
interface Proof {
  readonly shows: string;
  readonly within: number;
  /**
   * The first seed; default 1. Starting at a seed that is known to fail saves time. If a change to the core moves the
   * violation to a later seed, the test still passes, but takes longer.
   */
  readonly from?: number;
  readonly worlds?: Partial<ScenarioOptions>;
}

const WORLDS: ScenarioOptions = { ...ANY_WORLD, monitors: 3 };

const PROOFS: Readonly<Record<Exclude<BreakableRule, keyof typeof SCRIPTS>, Proof>> = {
  'one-vote-an-epoch': { shows: 'votes', within: 150, from: 69 },
  'lease-promise': { shows: 'writes-under-lease', within: 100, from: 29 },
  'impossible-epoch': { shows: 'epochs', within: 100, from: 3 },
  'wait-after-restart': { shows: 'one-address-holder', within: 400, from: 198 },
  margin: { shows: 'writes-under-lease', within: 100, from: 44 },
  'withdraw-grant': { shows: 'stale-epoch', within: 30 },
  'counted-withdrawals': { shows: 'writes-under-lease', within: 60, from: 6, worlds: { groups: 2 } },
  watchdog: { shows: 'writes-under-lease', within: 30, from: 2, worlds: { fence: 'filter' } },
  'power-fence': { shows: 'one-writer', within: 60, from: 8, worlds: { fence: 'power' } },
  'disarmed-master-stays': { shows: 'writes-under-lease', within: 30, from: 5, worlds: { fence: 'off' } },
  'record-before-disarm': { shows: 'writes-under-lease', within: 60, from: 32, worlds: { fence: 'off' } },
  'release-address': { shows: 'one-address-holder', within: 20, from: 3 },
  'group-state-on-majority': { shows: 'group-state-before-promotion', within: 20 },
  'high-water-mark': { shows: 'high-water-mark', within: 150, from: 131 },
  'save-before-follow': { shows: 'diverged-writes', within: 60, from: 4 },
  'withhold-full-sync': { shows: 'last-copy', within: 60, from: 33, worlds: { hasLargeData: true } },
  'data-quorum': { shows: 'lost-commit', within: 30, worlds: { isSynchronous: true, hasMemberChanges: true } },
  'agreed-acknowledgements': {
    shows: 'lost-commit',
    within: 150,
    from: 58,
    worlds: { isSynchronous: true, hasSettingsChanges: true },
  },
  'replicate-before-guarantee': {
    shows: 'lost-commit',
    within: 150,
    from: 89,
    worlds: { isSynchronous: true, hasSettingsChanges: true },
  },
  'counted-pause': { shows: 'pause', within: 30, from: 2, worlds: { hasPolicies: true } },
  'confirm-delay': { shows: 'confirm-delay', within: 30, from: 6, worlds: { hasPolicies: true } },
  'failed-stays-out': { shows: 'manual-rejoin', within: 30, from: 6, worlds: { hasPolicies: true } },
  'drained-last': { shows: 'drain', within: 60, from: 6, worlds: { hasPolicies: true } },
  'new-group-state-for-tokens': { shows: 'monotonic-tokens', within: 30, from: 5, worlds: { hasTokens: true } },
  'one-sole-voter': { shows: 'fixed-master', within: 60, from: 4, worlds: { hasFixedMaster: true, fence: 'filter' } },
  // If the number of old voters is odd, every majority of the new voters contains one of the old voters' majorities.
  // So it takes more seeds until a violation appears.
  'both-majorities': {
    shows: 'members',
    within: 60,
    from: 5,
    worlds: { monitors: 4, servers: 4, hasMemberChanges: true },
  },
  'level-for-all': { shows: 'level-rise', within: 30, from: 8, worlds: { hasUpgrades: true } },
  'level-never-falls': { shows: 'level-fall', within: 60, worlds: { hasUpgrades: true } },
  'supported-level': { shows: 'level-in-force', within: 150, from: 12, worlds: { hasUpgrades: true } },
  'persist-before-send': { shows: 'persist-before-send', within: 5 },
};

/** With `FRESH_SEED=123456`, each violation must be found in the 500 seeds from that one. */
const FRESH = process.env['FRESH_SEED'] === undefined ? {} : { from: Number(process.env['FRESH_SEED']), within: 500 };

describe('a world in which a rule is disabled', () => {
  for (const [rule, known] of Object.entries(PROOFS)) {
    const proof = { ...known, ...FRESH };
    it(`has a violation within ${proof.within} seeds: ${rule}`, () => {
      expect(violations(new Set([rule as BreakableRule]), proof)).to.include(proof.shows);
    });
  }

  for (const [rule, { shows, play }] of Object.entries(SCRIPTS)) {
    it(`has a violation after a chain of faults that is harmless otherwise: ${rule}`, () => {
      play([]);
      expect(() => play([rule as BreakableRule]))
        .to.throw(Violation)
        .with.property('rule', shows);
    });
  }

  it('has a violation within 60 seeds when clock drift exceeds the margin', () => {
    const proof = { shows: 'writes-under-lease', within: 60, from: 13, worlds: { hasExcessiveDrift: true } };
    expect(violations(new Set(), proof)).to.include(proof.shows);
  });
});

/**
 * The rules violated, up to the first violation of the expected one. run-seed.test.ts shows that there are none when
 * all rules are enabled.
 */
function violations(
  sabotage: ReadonlySet<BreakableRule>,
  { shows, within, from = 1, worlds }: Proof,
): readonly string[] {
  const seen: string[] = [];
  for (let seed = from; seed < from + within && seen.at(-1) !== shows; seed++) {
    const { violation } = runSeed(drawScenario(seed, { ...WORLDS, ...worlds }), { sabotage });
    if (violation !== null) seen.push(violation.rule);
  }
  return seen;
}
