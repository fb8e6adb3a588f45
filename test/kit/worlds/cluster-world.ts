// A world that runs the core instance of the cluster configuration, and checks every revision that any monitor applies.

import { expect } from 'chai';
import { monitorId, type Change, type Effect, type Outcome, type Value } from '../../../sentinel/index.js';
import { clusterConfig } from '../../../src/config/cluster/core-config.js';
import { World, type WorldOptions } from '../../../tools/simulator/world/world.js';
import { CORE_CHECKERS } from './random-faults.js';

/** The outcomes which promise that the change is never applied. */
const REFUSALS: ReadonlySet<Outcome['kind']> = new Set([
  'noQuorum',
  'notElected',
  'noMaster',
  'revisionConflict',
  'levelTooLow',
  'levelUnsupported',
  'otherLeader',
  'otherRequest',
  'otherChangeFinished',
  'changeEnding',
  'failoverUnderway',
] as const);

/** A request to configure has its text as its ID. */
export class ClusterWorld {
  readonly world: World;
  readonly outcomes = new Map<string, Outcome>();
  /** The text of every revision that any monitor has had in force. */
  readonly texts = new Map<number, string>();

  constructor(options: WorldOptions = {}) {
    const {
      self: _self,
      voters: _voters,
      ...settings
    } = clusterConfig({ self: monitorId('a:1'), voters: [], levels: { oldest: 1, newest: 1 } });
    this.world = new World({
      ...options,
      servers: 0,
      settings,
      watch: [...CORE_CHECKERS, () => ({ onEffect: (_host, effect) => this.#noteAnswer(effect) })],
      afterEvent: (world) => this.#checkRevisions(world),
    });
    this.world.runUntil('a first group state', () => this.isAtRest());
  }

  /** The configuration in force on a host. */
  on(n: number): Value | undefined {
    return this.world.host(n).state?.record.groupState?.value;
  }

  /** Requests the revision after the one that the host has, unless another is given. */
  propose(n: number, text: string, revision = (this.on(n)?.revision ?? 0) + 1): void {
    this.world.request(n, text, {
      kind: 'store',
      value: { revision, level: this.on(n)?.level ?? 1, text },
    });
  }

  configure(n: number, text: string, revision?: number): Outcome {
    this.propose(n, text, revision);
    return this.outcomeOf(text);
  }

  ask(n: number, change: Change): Outcome {
    const id = `request ${this.outcomes.size}`;
    this.world.request(n, id, change);
    return this.outcomeOf(id);
  }

  outcomeOf(id: string): Outcome {
    this.world.runUntil(`an answer to ${id}`, () => this.outcomes.has(id));
    return this.outcomes.get(id) ?? expect.fail();
  }

  /** Waits until the running members agree, and returns their configuration. */
  settle(): Value | undefined {
    this.world.runUntil('all monitors agree', () => this.isAtRest());
    for (const [text, outcome] of this.outcomes) {
      if (outcome.kind === 'stored') expect(this.texts.get(outcome.revision), 'an accepted change').to.equal(text);
      if (REFUSALS.has(outcome.kind)) expect([...this.texts.values()], outcome.kind).not.to.include(text);
    }
    const configuration = this.#members()[0]?.record.groupState?.value;
    expect(configuration?.revision ?? 0, 'the last revision').to.equal(Math.max(0, ...this.texts.keys()));
    return configuration;
  }

  isAtRest(): boolean {
    const members = this.#members();
    const first = members[0]?.record.groupState ?? null;
    if (first === null || first.proposal !== undefined || first.next !== null) return false;
    return members.every(
      ({ durable: { groupState }, leadership, requests, isRecovering }) =>
        groupState?.epoch === first.epoch &&
        groupState.version === first.version &&
        ['idle', 'leading'].includes(leadership.state) &&
        requests.size === 0 &&
        !isRecovering,
    );
  }

  #members() {
    const states = [...this.world.hosts.values()].flatMap(({ state }) => state ?? []);
    const voters = states[0]?.record.groupState?.voters;
    return states.filter(({ config }) => voters?.includes(config.self) !== false);
  }

  #noteAnswer(effect: Effect): void {
    if (effect.kind === 'answer') this.outcomes.set(effect.id, effect.outcome);
  }

  #checkRevisions(world: World): void {
    for (const { state } of world.hosts.values()) {
      const configuration = state?.record.groupState?.value;
      if (configuration === undefined) continue;
      const { revision, text } = configuration;
      if ((this.texts.get(revision) ?? text) !== text) expect.fail(`revision ${revision} has two texts`);
      this.texts.set(revision, text);
    }
  }
}
