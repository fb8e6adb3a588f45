// Majority arithmetic.

import type { MonitorId } from './ids.js';

/** How many of `voters` are more than half: two majorities always share a voter. */
export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Votes that a candidate needs: a majority of the voters, and never fewer than the configured quorum (as Redis
 * Sentinel counts it).
 */
export function votesNeeded(voters: number, quorum: number): number {
  return Math.max(majorityOf(voters), quorum);
}

/**
 * How many other voters a monitor that lost its state must hear from, to intersect every majority it may have been in.
 */
export function peersNeededToRecover(voters: number): number {
  return Math.min(majorityOf(voters), voters - 1);
}

/** How many of a set of voters are present, and how many are needed. */
export interface VoterCount {
  readonly voters: number;
  readonly needed: number;
  /** Those that are present and able to vote. */
  readonly usable: number;
  readonly missing: readonly MonitorId[];
  /** Only the local monitor of a fixed master is counted. */
  readonly isFixedMaster?: true | undefined;
}
