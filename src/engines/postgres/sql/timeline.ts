// Timelines, LSNs and WAL file names, and their conversion to the core's positions.

import { MAX_ANCESTORS, type Position } from '../../../../sentinel/index.js';

/** `begin` is the WAL offset at which it forked; 0 for the first timeline. */
export interface Timeline {
  readonly number: number;
  readonly begin: number;
  /** It began at the target of a point-in-time recovery, instead of at the end of the WAL. */
  readonly isRestored?: true;
}

export interface WalLocation {
  readonly systemId: string;
  /** The current timeline, followed by its ancestors. */
  readonly ancestry: readonly [Timeline, ...Timeline[]];
  readonly offset: number;
}

/** Parses a history file. Each row names an ancestor and the LSN at which it ends. */
export function ancestryOf(number: number, history: string): WalLocation['ancestry'] {
  const rows = [...history.matchAll(/^\s*(\d+)\s+([\dA-F]+\/[\dA-F]+)(.*)/gim)];
  const ends = rows.map(([, , lsn = '']) => offsetOf(lsn));
  const ancestors = rows.map(([, parent], index) => ({ number: Number(parent), begin: ends[index - 1] ?? 0 }));
  const isRestored = /^\s(?:before|after|at restore point|reached consistency)\b/.test(rows.at(-1)?.[3] ?? '');
  return [{ number, begin: ends.at(-1) ?? 0, ...(isRestored && { isRestored }) }, ...ancestors.toReversed()];
}

/** Two promotions can choose the same timeline number, so the lineage also includes the fork offset. */
export function positionOf({ systemId, ancestry, offset }: WalLocation, maxAncestors = MAX_ANCESTORS): Position {
  const nameOf = ({ number, begin }: Timeline): string => `${systemId}/${number}@${begin.toString(16)}`;
  const ancestors = ancestry
    .slice(1, maxAncestors + 1)
    .map((timeline, index) => ({ lineage: nameOf(timeline), forkOffset: ancestry[index]?.begin ?? 0 }));
  return { lineage: nameOf(ancestry[0]), offset, ancestors };
}

/** An LSN such as `1/3A0` as a number of bytes. It is exact up to 9 PB of WAL. */
export function offsetOf(lsn: string): number {
  const [high = '', low = ''] = lsn.split('/');
  return Number.parseInt(high, 16) * 2 ** 32 + Number.parseInt(low, 16);
}

/** The reverse of `offsetOf`. */
export function lsnOf(offset: number): string {
  return `${Math.floor(offset / 2 ** 32).toString(16)}/${(offset % 2 ** 32).toString(16)}`.toUpperCase();
}

export function historyName(timeline: number): string {
  return `${hex(timeline)}.history`;
}

/** The name of the WAL file that holds this offset. */
export function segmentName(timeline: number, offset: number, segmentBytes: number): string {
  return `${hex(timeline)}${hex(Math.floor(offset / 2 ** 32))}${hex(Math.floor((offset % 2 ** 32) / segmentBytes))}`;
}

/** The offset at which a WAL file begins. */
export function segmentOffset(name: string, segmentBytes: number): number {
  return Number.parseInt(name.slice(8, 16), 16) * 2 ** 32 + Number.parseInt(name.slice(16), 16) * segmentBytes;
}

export function isSegmentName(name: string): boolean {
  return /^[\dA-F]{24}$/.test(name);
}

function hex(value: number): string {
  return value.toString(16).toUpperCase().padStart(8, '0');
}
