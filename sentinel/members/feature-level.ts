// Decides at which feature level the hosts of the cluster may work. README.md has the safety argument.

import type { Levels } from '../model/config.js';
import { votersOf } from '../kernel/index.js';
import type { MonitorId } from '../model/ids.js';
import { levelsIn, supportsLevel } from '../model/cluster.js';
import type { Message } from '../model/message.js';
import type { Outcome } from '../model/outcome.js';
import { isRuleOn } from '../model/switchable-rules.js';
import type { State } from '../state/state.js';
import { usableVoters } from './members.js';

/** Whether the message carries a level that this build does not support. It is then treated as lost. */
export function isUnsupported({ config }: State, message: Message): boolean {
  const { levels } = config;
  if (levels === undefined || !('groupState' in message) || !isRuleOn(config, 'supported-level')) return false;
  return levelsIn(message.groupState).some((level) => !supportsLevel(levels, level));
}

/** Why the next revision cannot have this level, or null. */
export function impossibleLevel(state: State, level: number): Outcome | null {
  const current = state.record.groupState?.value?.level ?? lowestLevel(state);
  if (level < current && isRuleOn(state.config, 'level-never-falls')) return { kind: 'levelTooLow', level: current };
  if (level <= current || !isRuleOn(state.config, 'level-for-all')) return null;
  const known = knownLevels(state);
  const monitors = votersOf(state).filter((voter) => (known.get(voter)?.newest ?? 0) < level);
  return monitors.length === 0 ? null : { kind: 'levelUnsupported', level, monitors };
}

/** The level of a first revision: the highest that all founders support, or the lowest while one is away. */
export function foundingLevel(state: State): number {
  const known = knownLevels(state);
  return Math.max(lowestLevel(state), Math.min(...votersOf(state).map((voter) => known.get(voter)?.newest ?? 0)));
}

function lowestLevel(state: State): number {
  return Math.max(state.config.levels?.oldest ?? 0, ...[...knownLevels(state).values()].map(({ oldest }) => oldest));
}

/** Omits a voter that is away, because any build may have been installed there since its last heartbeat. */
function knownLevels(state: State): ReadonlyMap<MonitorId, Levels> {
  const { config, peers } = state;
  return new Map(
    usableVoters(state).flatMap((voter) => {
      const levels = voter === config.self ? config.levels : peers.get(voter)?.heartbeat?.levels;
      return levels === undefined ? [] : [[voter, levels] as const];
    }),
  );
}
