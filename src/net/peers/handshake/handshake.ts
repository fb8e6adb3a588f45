// The handshake that turns a connection into a link. The monitors select a secret in the clear, and then start TLS 1.3
// with a key that is derived from it:
//
//   dialler   QUORATE LINK <both monitor IDs, and the ID of each secret>
//   acceptor  QUORATE STARTTLS <the ID of a secret that it has too>
//             -- TLS --
//   acceptor  QUORATE HELLO <greeting>
//   dialler   QUORATE HELLO <greeting>
//   acceptor  QUORATE READY ""
//
// Either end may instead send QUORATE REFUSED <reason> and disconnect. A client that cannot name a secret starts no TLS,
// and learns nothing from which to guess a weak one.
//
// An acceptor that has removed the dialler, and no longer has its secret, answers QUORATE REMOVED <ID>. TLS then uses
// the notice key of that secret. Its success is the notice, and no link results.

import type { MonitorId } from '../../../../sentinel/index.js';
import { constantTimeEqual } from '../../../platform/secrets.js';
import { commonProtocol, readGreeting, readOpening } from './greeting.js';
import type { Greeting, Identity, Opening, Protocols } from './greeting.js';
import { keyIdOf, NO_SECRET, noticeKeyOf, pskOf } from './keys.js';
import { mirrored, readReason, type LinkRefusal, type RefusalReason } from './refusal.js';
import type { Wire } from './wire.js';

/** Each `yield` waits for the next command, or after `startTls` for the end of the TLS handshake. */
export type Handshake = Generator<void, Agreed | LinkRefusal, readonly Buffer[]>;

/** The result of a successful handshake. */
export interface Agreed {
  readonly peer: Greeting;
  /** The secret that both ends have proved; null when neither end has one. */
  readonly secret: string | null;
}

export interface HandshakeOptions {
  readonly wire: Pick<Wire, 'send' | 'startTls'>;
  readonly self: Identity;
  readonly protocols: Protocols;
  /** Preferred first; empty if monitors are not authenticated. */
  readonly secrets: readonly string[];
  /** A further reason to refuse the process that has greeted. */
  readonly refusalOf: (peer: Greeting) => RefusalReason | null;
}

export interface AcceptingOptions extends HandshakeOptions {
  readonly isKnownPeer: (monitor: MonitorId) => boolean;
  /** If the monitor was removed, the notice keys of all secrets that it may have; otherwise null. */
  readonly keysOfRemoved: (monitor: MonitorId) => readonly string[] | null;
  /** The dialler has named a valid secret, but not yet proved it. */
  readonly onSecretNamed: () => void;
}

/** Anyone can send a refusal before TLS, so only these are believed. */
const BEFORE_TLS: readonly RefusalReason[] = [
  'other-monitor',
  'wrong-direction',
  'secret-missing-here',
  'secret-missing-there',
  'wrong-secret',
];

/** Succeeds only with the expected monitor, and only if both ends have a common secret or both have none. */
export function* dial(options: HandshakeOptions, to: MonitorId): Handshake {
  const { wire, send, refuse, refused, secrets, hello } = stepsOf(options);
  const ends = { from: options.self.monitor, to };
  const opening: Opening = { ...ends, keyIds: secrets.map((secret) => keyIdOf(noticeKeyOf(secret), ends)) };
  send('LINK', JSON.stringify(opening));

  const answer = parseCommand(yield);
  if (answer === null) return { reason: 'not-quorate', claimed: null };
  const secret = secrets[opening.keyIds.indexOf(answer.text)];
  if (answer.word === 'REMOVED' && secret !== undefined) {
    yield wire.startTls({ key: pskOf(noticeKeyOf(secret), opening), isServer: false });
    return { reason: 'removed-here', claimed: to };
  }
  if (answer.word !== 'STARTTLS' || secret === undefined) {
    const { reason } = refused(answer, null);
    return { reason: BEFORE_TLS.includes(reason) ? reason : 'malformed', claimed: null };
  }
  yield wire.startTls({ key: pskOf(secret, opening), isServer: false });

  const greeting = parseCommand(yield);
  const peer = greeting?.word === 'HELLO' ? readGreeting(greeting.text, to) : null;
  if (peer === null) return refused(greeting, to);
  const reason = options.refusalOf(peer);
  if (reason !== null) return refuse(reason, to);
  send('HELLO', hello);

  const verdict = parseCommand(yield);
  return verdict?.word === 'READY' ? agreed(peer, secret) : withBuild(refused(verdict, to), peer);
}

/** `text` is the argument of `QUORATE LINK`. The acceptor finishes first, so the dialler may close an older link at once. */
export function* accept(options: AcceptingOptions, text: string): Handshake {
  const { wire, send, refuse, refused, secrets, hello } = stepsOf(options);
  const opening = readOpening(text);
  if (opening === null) return refuse('malformed', null);
  const { from, to } = opening;
  if (to !== options.self.monitor) return refuse('meant-for-another', from);
  if (from === to) return refuse('wrong-direction', from);

  const secret = firstNamed(opening, secrets, noticeKeyOf);
  if (secret === undefined) {
    const formerKeys = options.keysOfRemoved(from);
    const key = firstNamed(opening, formerKeys === null ? [] : [...formerKeys, noticeKeyOf(NO_SECRET)], String);
    if (key === undefined) return refuse(whyNoSecret(opening, options), from);
    send('REMOVED', keyIdOf(key, opening));
    yield wire.startTls({ key: pskOf(key, opening), isServer: true });
    return { reason: 'removed-there', claimed: from };
  }
  options.onSecretNamed();
  send('STARTTLS', keyIdOf(noticeKeyOf(secret), opening));
  yield wire.startTls({ key: pskOf(secret, opening), isServer: true });
  send('HELLO', hello);

  const greeting = parseCommand(yield);
  const peer = greeting?.word === 'HELLO' ? readGreeting(greeting.text, from) : null;
  if (peer === null) return refused(greeting, from);
  const reason = whyNotAccepted(peer, options);
  if (reason !== null) return withBuild(refuse(reason, from), peer);
  send('READY', '');
  return agreed(peer, secret);
}

interface Command {
  readonly word: string;
  readonly text: string;
}

function stepsOf({ wire, self, protocols, secrets }: HandshakeOptions) {
  const send = (word: string, text: string): void => wire.send(['QUORATE', word, text]);
  const refuse = (reason: RefusalReason, claimed: string | null): LinkRefusal => {
    send('REFUSED', mirrored(reason));
    return { reason, claimed };
  };
  /** The peer has sent a refusal, or an unexpected command. */
  const refused = (command: Command | null, claimed: string | null): LinkRefusal =>
    command?.word === 'REFUSED' ? { reason: readReason(command.text), claimed } : refuse('malformed', claimed);
  const hello = JSON.stringify({ ...self, protocols });
  return { wire, send, refuse, refused, hello, secrets: secrets.length > 0 ? secrets : [NO_SECRET] };
}

/** Splits `QUORATE <word> <text>`; null for anything else. */
function parseCommand(args: readonly Buffer[]): Command | null {
  const [name, word = '', text = ''] = args.map(String);
  return args.length === 3 && name === 'QUORATE' ? { word, text } : null;
}

function agreed(peer: Greeting, secret: string): Agreed {
  return { peer, secret: secret === NO_SECRET ? null : secret };
}

function withBuild(refusal: LinkRefusal, build: Greeting): LinkRefusal {
  return refusal.reason === 'other-protocol' ? { ...refusal, build } : refusal;
}

/** The candidate that the dialler prefers; undefined if it has named none of them. */
function firstNamed(opening: Opening, candidates: readonly string[], toNoticeKey: (one: string) => string) {
  const own = candidates.map((one) => keyIdOf(toNoticeKey(one), opening));
  return opening.keyIds.flatMap((id) => candidates[own.findIndex((one) => constantTimeEqual(one, id))] ?? [])[0];
}

function whyNoSecret(opening: Opening, { secrets }: HandshakeOptions): RefusalReason {
  if (secrets.length === 0) return 'secret-missing-here';
  return firstNamed(opening, [NO_SECRET], noticeKeyOf) === undefined ? 'wrong-secret' : 'secret-missing-there';
}

function whyNotAccepted(peer: Greeting, options: AcceptingOptions): RefusalReason | null {
  const isCompatible = commonProtocol(options.protocols, peer.protocols) !== null;
  if (!isCompatible && options.keysOfRemoved(peer.monitor) !== null) return 'removed-there';
  if (!options.isKnownPeer(peer.monitor)) return 'unknown-here';
  if (peer.monitor > options.self.monitor) return 'wrong-direction';
  return options.refusalOf(peer) ?? (isCompatible ? null : 'other-protocol');
}
