// Decides at which feature level the hosts of the cluster may work. README.md has the safety argument.

import { isRuleOn, levelsIn, supportsLevel, type Levels } from '../model/config.js';
import type { MonitorId } from '../model/ids.js';
import type { Message } from '../model/message.js';
import type { Outcome } from '../model/request.js';
import { votersOf } from '../kernel/index.js';
import type { State } from '../state/state.js';
import { usableVoters } from './members.js';
import { heartbeatOf } from './presence.js';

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
  const monitors = votersOf(state).filter((voter) => levelsOf(state, voter).newest < level);
  return monitors.length === 0 ? null : { kind: 'levelUnsupported', level, monitors };
}

/** The level of a first revision: the highest that all founders support, or the lowest while one is away. */
export function foundingLevel(state: State): number {
  return Math.max(lowestLevel(state), Math.min(...votersOf(state).map((voter) => levelsOf(state, voter).newest)));
}

function lowestLevel(state: State): number {
  return Math.max(state.config.levels?.oldest ?? 0, ...votersOf(state).map((voter) => levelsOf(state, voter).oldest));
}

/** Zero for a voter that is away, because any build may have been installed there since its last heartbeat. */
function levelsOf(state: State, voter: MonitorId): Levels {
  const levels = voter === state.config.self ? state.config.levels : heartbeatOf(state, voter)?.levels;
  return (usableVoters(state).includes(voter) ? levels : null) ?? { oldest: 0, newest: 0 };
}
