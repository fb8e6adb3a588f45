import type { MonitorId } from '../../../../sentinel/index.js';
import type { Greeting, Identity } from './greeting.js';
import { decodeRefusal, encodeRefusal, type LinkRefusal, type RefusalReason } from './refusal.js';
import type { LinkKeys } from './proof.js';

/**
 * The conversation that turns a connection into a link:
 *
 *     dialler   QUORATE LINK <greeting>
 *     acceptor  QUORATE CHALLENGE <greeting>
 *     dialler   QUORATE PROOF <hex, empty without a secret>
 *     acceptor  QUORATE READY <hex, empty without a secret>
 *
 * Either end may send QUORATE REFUSED <reason> instead, and close the connection. The dialler must prove first that it
 * knows a secret, already with its first command. So a stranger gets no data from which it could guess a weak secret.
 */
export interface Handshake {
  /** Takes the next command of the other end; not called again after `done` or `refused`. */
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

/** What either end knows before it starts. */
export interface HandshakeOptions {
  readonly self: Identity;
  /** The preferred secret first; empty where monitors are not authenticated. */
  readonly secrets: readonly string[];
  /** 64 hex digits from a good random source, never used twice. */
  readonly nonce: string;
  /**
   * A value that only the two ends of this connection know; empty without TLS. Called only after the first command of
   * the other end.
   */
  readonly binding: () => string;
}

/** The greeting of this end. */
export function ownGreeting(options: HandshakeOptions, peer: MonitorId): Greeting {
  return { ...options.self, nonce: options.nonce, peer };
}

/** A refusal by this end. The other end is told the reason, too. */
export function refuse(reason: RefusalReason, about: Partial<LinkRefusal> = {}): HandshakeStep {
  const refusal = { claimed: null, theirProtocol: null, ...about, reason };
  return { kind: 'refused', args: ['QUORATE', 'REFUSED', encodeRefusal(reason)], refusal };
}

/** Splits `QUORATE <word> <text>`; null for anything else. */
export function parseCommand(args: readonly Buffer[]): { word: string; text: string } | null {
  const [name, word, text] = args;
  if (args.length !== 3 || name === undefined || word === undefined || text === undefined) return null;
  return name.toString('latin1') === 'QUORATE' ? { word: word.toString('latin1'), text: text.toString('utf8') } : null;
}

/** The step that follows when the other end did not go on with the handshake. */
export function broken(command: { word: string; text: string } | null, claimed: string | null): HandshakeStep {
  if (command?.word !== 'REFUSED') return refuse('malformed', { claimed });
  const theirs = decodeRefusal(command.text);
  const refusal: LinkRefusal = {
    reason: theirs?.reason ?? 'malformed',
    claimed,
    theirProtocol: theirs?.protocol ?? null,
  };
  return { kind: 'refused', args: null, refusal };
}
