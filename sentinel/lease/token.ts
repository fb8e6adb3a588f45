// Fencing tokens: each time a master is unfenced, on any host, it gets a higher number than all before.
//
// Tokens are derived from the group state, so they need no storage. A monitor cannot know which tokens its earlier runs
// issued, so it issues them only under a group state written after it started (ADR 0058).

import { isRuleOn } from '../model/config.js';
import { compareGroupStates, type Version } from '../model/group-state.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import { isEnough } from '../kernel/index.js';
import { healthOf, type State } from '../state/state.js';
import { mutedReason } from '../members/members.js';
import { isPresent } from '../members/presence.js';

const TOKENS_PER_VERSION = 1_000_000;
/** After a power failure a later epoch may reuse the last few versions, so an epoch must outweigh them. */
const VERSIONS_PER_EPOCH = 10;

/**
 * Determines which group states may predate this run. Every epoch that had a leader is durable on a majority, but only
 * the latest leader knows which of its versions it has already written.
 */
export function noteSpentGroupStates(state: State): void {
  const { config, tokens, peers, record } = state;
  if (config.hasTokens !== true) return;
  if (state.isRecovering) tokens.spent = null;
  else if (tokens.spent === null && isEnough(state, (voter) => remembers(state, voter))) {
    const epoch = Math.max(record.promised, ...[...peers.values()].map(({ heartbeat }) => heartbeat?.promised ?? 0));
    tokens.spent = { epoch: epoch as Epoch, version: Number.MAX_SAFE_INTEGER };
  }
  if (tokens.spent?.version !== Number.MAX_SAFE_INTEGER) return;
  for (const { heartbeat } of peers.values()) {
    if (heartbeat?.leads === tokens.spent.epoch)
      tokens.spent = { epoch: heartbeat.leads, version: heartbeat.version?.version ?? 0 };
  }
}

/** Issues a token for unfencing the local server; absent if tokens are disabled or this version has none available. */
export function takeToken(state: State): { readonly token?: number } {
  const token = nextToken(state);
  if (token === null) return {};
  state.tokens.last = token;
  return { token };
}

/**
 * Whether the local server must wait for a new group state. A server that was unfenced before this run retains its
 * token.
 */
export function lacksToken(state: State, server: ServerId): boolean {
  const { config, fence } = state;
  if (config.hasTokens !== true || fence.state === 'unfenced' || fence.state === 'unfencing') return false;
  const isWorking = fence.state === 'unknown' && healthOf(state, server).report?.isFenced === false;
  return !isWorking && nextToken(state) === null;
}

/** Whether the group may be older than this run, so that an earlier run may have unfenced the local server. */
export function mayHaveUnfenced({ record, tokens }: State): boolean {
  return record.groupState !== null && tokens.spent?.epoch !== 0;
}

function remembers(state: State, voter: MonitorId): boolean {
  return isPresent(state, voter) && mutedReason(state, voter)?.kind !== 'noState';
}

function nextToken({ config, record: { groupState }, tokens: { spent, last } }: State): number | null {
  if (groupState === null || spent === null) return null;
  if (compareGroupStates(groupState, spent) <= 0 && isRuleOn(config, 'new-group-state-for-tokens')) return null;
  const token = Math.max(firstToken(groupState), last + 1);
  return token < firstToken(groupState) + TOKENS_PER_VERSION ? token : null;
}

function firstToken({ epoch, version }: Version): number {
  return (VERSIONS_PER_EPOCH * epoch + version) * TOKENS_PER_VERSION;
}
