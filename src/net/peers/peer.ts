import type { MonitorId } from '../../../sentinel/index.js';
import type { Dialler } from './dialler.js';
import type { Greeting } from './handshake/greeting.js';
import type { PeerLink } from './link.js';
import type { Renewable } from './renewal.js';

/** What a monitor knows of another one to which it should have a link. */
export interface Peer extends Renewable {
  readonly id: MonitorId;
  readonly dialler: Dialler | null;
  isFormer: boolean;
  link: PeerLink | null;
  /** When the present or the latest link came up. */
  linkedAtMs: number;
  /** Why there is no link at present. */
  failure: LinkFailure;
  /** The processes that have linked under this identity, the latest first. */
  processes: readonly Greeting[];
  /** How long the next handshake may take. */
  handshakeTimeoutMs: number;
  secret: string | null;
  isEncrypted: boolean;
  /** While TLS is being introduced: whether the next call is made without TLS. */
  isPlain: boolean;
}

/** Why two monitors are not linked, and what to do. */
export interface LinkFailure {
  readonly problem: string;
  readonly hint: string;
}

/** The link to another monitor as it is now. */
export interface LinkState {
  /** Of two monitors only one opens the connection. It knows best why that fails. */
  readonly isCaller: boolean;
  /** Null: not linked. */
  readonly linkedForMs: number | null;
  /** Null while linked. */
  readonly failure: LinkFailure | null;
}

/** A peer without a link. */
export function createPeer(known: Pick<Peer, 'id' | 'dialler' | 'isFormer' | 'handshakeTimeoutMs'>): Peer {
  return {
    ...known,
    link: null,
    linkedAtMs: 0,
    failure: NOT_YET,
    processes: [],
    secret: null,
    isEncrypted: false,
    isPlain: false,
  };
}

/** For people who look for the reason of a missing link; the peer may be one that was never added. */
export function linkStateOf(peer: Peer | undefined, nowMs: number): LinkState {
  if (peer === undefined) return { isCaller: false, linkedForMs: null, failure: NOT_YET };
  const isCaller = peer.dialler !== null;
  if (peer.link === null) return { isCaller, linkedForMs: null, failure: peer.failure };
  return { isCaller, linkedForMs: nowMs - peer.linkedAtMs, failure: null };
}

/** What to do when the other monitor cannot be reached. */
export const UNREACHABLE_HINT = 'start quorated there, and let its port through every firewall';
const NOT_YET: LinkFailure = { problem: 'has not connected yet', hint: UNREACHABLE_HINT };
