import {
  AUTHENTICATED_LIMITS,
  UNAUTHENTICATED_LIMITS,
  type DecoderLimits,
} from '../../../net/resp-codec/request-decoder.js';

/** The limits of one client. */
export interface Allowance {
  readonly request: DecoderLimits;
  /** The number of channels and patterns together, and the length of a name. */
  readonly maxSubscriptions: number;
  readonly maxNameLength: number;
  /** The time from the first byte of a request to the last; null: no limit. */
  readonly requestMs: number | null;
  /** The time without a request or a subscription; null: no limit. */
  readonly idleMs: number | null;
}

/** For clients without the right to act: enough for every client library. */
export const STRANGER: Allowance = {
  request: UNAUTHENTICATED_LIMITS,
  maxSubscriptions: 16,
  maxNameLength: 64,
  requestMs: 5000,
  idleMs: 300_000,
};

/** For clients that may act. */
export const TRUSTED: Allowance = {
  request: AUTHENTICATED_LIMITS,
  maxSubscriptions: 64,
  maxNameLength: 128,
  requestMs: null,
  idleMs: null,
};
