// Per-peer connection state, and its summary for diagnostics.

import type { MonitorId } from '../../../sentinel/index.js';
import type { Dialler } from './dialler.js';
import type { Greeting } from './handshake/greeting.js';
import type { PeerLink } from './link.js';
import type { Renewable } from './renewal.js';

export interface Peer extends Renewable {
  readonly id: MonitorId;
  readonly dialler: Dialler | null;
  isFormer: boolean;
  link: PeerLink | null;
  /** When the latest link was established. */
  linkedAtMs: number;
  /** Why there is no link at present. */
  failure: LinkFailure;
  /** The latest refusal, in either direction, that shows a running monitor with the wrong credentials or identity. */
  refusal: (LinkFailure & { readonly atMs: number }) | null;
  /** When this monitor last called the peer back after a refusal. */
  askedBackAtMs: number;
  /** The processes that have linked under this identity, the latest first. */
  processes: readonly Greeting[];
  handshakeTimeoutMs: number;
  secret: string | null;
}

/** Why two monitors are not linked, and what to do. */
export interface LinkFailure {
  readonly problem: string;
  readonly hint: string;
}

export interface LinkState {
  /** Whether this monitor is the dialler, which knows best why a connection fails. */
  readonly isCaller: boolean;
  /** Null: not linked. */
  readonly linkedForMs: number | null;
  /** Null while linked. */
  readonly failure: LinkFailure | null;
}

export function createPeer(known: Pick<Peer, 'id' | 'dialler' | 'isFormer' | 'handshakeTimeoutMs'>): Peer {
  return {
    ...known,
    link: null,
    linkedAtMs: 0,
    failure: NOT_YET,
    refusal: null,
    askedBackAtMs: Number.NEGATIVE_INFINITY,
    processes: [],
    secret: null,
  };
}

/** `peer` is undefined if it was never added. */
export function linkStateOf(peer: Peer | undefined, nowMs: number): LinkState {
  if (peer === undefined) return { isCaller: false, linkedForMs: null, failure: NOT_YET };
  const isCaller = peer.dialler !== null;
  if (peer.link === null) return { isCaller, linkedForMs: null, failure: peer.failure };
  return { isCaller, linkedForMs: nowMs - peer.linkedAtMs, failure: null };
}

export const UNREACHABLE_HINT = 'start quorated on that host, and open its port in the firewall';
const NOT_YET: LinkFailure = { problem: 'has not connected yet', hint: UNREACHABLE_HINT };
