import type { Timers } from '../../../platform/timers.js';
import type { Agreed, Handshake, HandshakeStep } from './handshake.js';
import type { LinkRefusal, RefusalReason } from './refusal.js';
import type { Wire } from './wire.js';

/** After a pause of this process, input that waits is read before the other end counts as too slow. */
const GRACE_MS = 50;

export interface NegotiationOptions {
  readonly wire: Wire;
  readonly handshake: Handshake;
  readonly timers: Timers;
  /** How long both ends together may take to agree. */
  readonly timeoutMs: number;
  /** From here on the wire belongs to the caller. `tookMs`: a measure of the network delay. */
  readonly onAgreed: (agreed: Agreed, tookMs: number) => void;
  /** The wire is closed or closing. */
  readonly onRefused: (refusal: LinkRefusal) => void;
}

/** Carries one handshake out over a wire; calls back exactly once, unless the caller destroys the wire before. */
export function negotiate(options: NegotiationOptions): { cancel(): void } {
  const { wire, handshake, timers } = options;
  const beganAtMs = timers.nowMs();
  const failed = (reason: RefusalReason): void => {
    cancelTimeout();
    options.onRefused({ reason, claimed: null, theirProtocol: null });
  };
  const giveUp = (): void => {
    wire.destroy();
    failed('timeout');
  };
  let cancelTimeout = timers.after(options.timeoutMs, () => {
    cancelTimeout = timers.after(GRACE_MS, giveUp);
  });
  const take = (step: HandshakeStep): void => {
    if (step.args !== null) wire.send(step.args);
    if (step.kind === 'reply') return;
    cancelTimeout();
    if (step.kind === 'done') return options.onAgreed(step.agreed, timers.nowMs() - beganAtMs);
    wire.finish();
    options.onRefused(step.refusal);
  };
  wire.listen({
    onCommand: (args) => take(handshake.receive(args)),
    onEnd: ({ kind }) => failed(kind === 'garbage' ? 'malformed' : kind === 'tls' ? 'no-tls' : 'closed'),
  });
  return { cancel: () => cancelTimeout() };
}
