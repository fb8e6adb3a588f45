import { CLUSTER, epoch, monitorId, serverId, type DurableRecord } from '../../../sentinel/index.js';

export const RUN_ID = 'a'.repeat(40);

/** One group that has promised this epoch. All other fields have a value. */
export function record(promised: number): DurableRecord {
  const master = serverId('10.0.0.5:6379');
  return {
    promised: epoch(promised),
    votedFor: monitorId('10.0.0.5:26379'),
    groupState: {
      epoch: epoch(promised),
      version: 3,
      phase: 'promoting',
      master,
      target: serverId('[fd00::6]:6379'),
      order: [master, serverId('[fd00::6]:6379')],
      voters: [monitorId('10.0.0.5:26379')],
      former: [{ monitor: monitorId('10.0.0.9:26379'), server: null, atUnixMs: 1_700_000_000_000 }],
      next: null,
      pause: null,
      firstPosition: { lineage: 'abc', offset: 7, ancestors: [] },
      sinceUnixMs: 1_700_000_000_000.5,
    },
    highWaterMark: { lineage: 'abc', offset: 2 ** 50, ancestors: [{ lineage: 'def', forkOffset: 7 }] },
    longestLeaseMs: 0,
  };
}

/** The records of a monitor that has only this group. */
export const recordsOf = (promised: number) => new Map([['telemetry', record(promised)]]);

/** The record of the cluster, with a feature level in force and perhaps a proposed one. */
export function clusterAt(level: number, proposed?: number): ReadonlyMap<string, DurableRecord> {
  const { groupState, ...rest } = record(1);
  const value = { revision: 1, level, text: '' };
  const proposal = proposed === undefined ? undefined : { revision: 2, level: proposed, text: '' };
  return new Map([
    [CLUSTER, { ...rest, groupState: groupState && { ...groupState, value, ...(proposal && { proposal }) } }],
  ]);
}
