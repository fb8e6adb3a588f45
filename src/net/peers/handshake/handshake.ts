// The handshake that turns a connection into a link:
//
//   dialler   QUORATE LINK <greeting>
//   acceptor  QUORATE CHALLENGE <greeting>
//   dialler   QUORATE PROOF <hex, empty without a secret>
//   acceptor  QUORATE READY <hex, empty without a secret>
//
// Either end may instead send QUORATE REFUSED <reason> and disconnect. The dialler must prove knowledge of a secret in
// its first command, so an unauthenticated client learns nothing from which to guess a weak secret.

import type { MonitorId } from '../../../../sentinel/index.js';
import type { Greeting, Identity, Protocols } from './greeting.js';
import { decodeRefusal, encodeRefusal, type LinkRefusal, type RefusalReason } from './refusal.js';
import type { LinkKeys } from './proof.js';

export interface Handshake {
  /** Handles the peer's next command; not called after `done` or `refused`. */
  receive(args: readonly Buffer[]): HandshakeStep;
}

export type HandshakeStep =
  | { readonly kind: 'reply'; readonly args: readonly string[] }
  /** `args`: the last command before the frames; null when there is none. */
  | { readonly kind: 'done'; readonly args: readonly string[] | null; readonly agreed: Agreed }
  | { readonly kind: 'refused'; readonly args: readonly string[] | null; readonly refusal: LinkRefusal };

/** The result of a successful handshake. */
export interface Agreed {
  readonly peer: Greeting;
  /** The secret that both ends have proved; null when neither end has one. */
  readonly secret: string | null;
  /** Null when neither end has a secret. */
  readonly keys: LinkKeys | null;
}

export interface HandshakeOptions {
  readonly self: Identity;
  readonly protocols: Protocols;
  /** Preferred first; empty if monitors are not authenticated. */
  readonly secrets: readonly string[];
  /** 64 cryptographically random hex digits, never reused. */
  readonly nonce: string;
  /** The TLS channel binding; empty without TLS. Called only after the peer's first command. */
  readonly binding: () => string;
  /** A further reason to refuse the process that has greeted. */
  readonly refusalOf?: (peer: Greeting) => RefusalReason | null;
}

export function ownGreeting(options: HandshakeOptions, peer: MonitorId): Greeting {
  return { ...options.self, protocols: options.protocols, nonce: options.nonce, peer };
}

/** Refuses the link and sends the reason to the peer. */
export function refuse(reason: RefusalReason, about: Partial<LinkRefusal> = {}): HandshakeStep {
  const refusal = { claimed: null, ...about, reason };
  return { kind: 'refused', args: ['QUORATE', 'REFUSED', encodeRefusal(refusal)], refusal };
}

/** Refuses a peer that has no protocol in common with this monitor, and tells it which ones this monitor has. */
export function refuseBuild({ self, protocols }: HandshakeOptions, peer: Greeting): HandshakeStep {
  const reason = 'other-protocol';
  const text = encodeRefusal({ reason, build: { version: self.version, protocols } });
  return {
    kind: 'refused',
    args: ['QUORATE', 'REFUSED', text],
    refusal: { reason, claimed: peer.monitor, build: peer },
  };
}

/** Splits `QUORATE <word> <text>`; null for anything else. */
export function parseCommand(args: readonly Buffer[]): { word: string; text: string } | null {
  const [name, word, text] = args;
  if (args.length !== 3 || name === undefined || word === undefined || text === undefined) return null;
  return name.toString('latin1') === 'QUORATE' ? { word: word.toString('latin1'), text: text.toString('utf8') } : null;
}

/** Handles a refusal or an unexpected command from the peer. */
export function broken(command: { word: string; text: string } | null, claimed: string | null): HandshakeStep {
  if (command?.word !== 'REFUSED') return refuse('malformed', { claimed });
  const refusal: LinkRefusal = { reason: 'malformed', claimed, ...decodeRefusal(command.text) };
  return { kind: 'refused', args: null, refusal };
}
