// The dialler's side of the handshake.

import type { MonitorId } from '../../../../sentinel/index.js';
import { constantTimeEqual } from '../../../platform/secrets.js';
import { commonProtocol, encodeGreeting, LINK_COMMAND, readChallenge, type Challenge } from './greeting.js';
import {
  broken,
  ownGreeting,
  parseCommand,
  refuse,
  refuseBuild,
  type Handshake,
  type HandshakeOptions,
  type HandshakeStep,
} from './handshake.js';
import { isProofOf, keysOf, openingKeyOf, proofOf, proofOfOpening, proofOfRemoval, type Greetings } from './proof.js';
import type { RefusalReason } from './refusal.js';

export interface DiallingHandshake extends Handshake {
  /** The first command. */
  readonly opening: readonly string[];
}

/** Succeeds only with the expected monitor, and only if both ends know a common secret or both have none. */
export function createDiallingHandshake(
  options: HandshakeOptions & { readonly expected: MonitorId },
): DiallingHandshake {
  const { secrets } = options;
  const own = ownGreeting(options, options.expected);
  const keys = secrets.map(openingKeyOf);
  let session: { readonly greetings: Greetings; readonly secret: string | null } | null = null;

  const onChallenge = (text: string): HandshakeStep => {
    const peer = readChallenge(text);
    if (peer === null) return refuse('malformed');
    const reason = refusalReason(peer) ?? options.refusalOf?.(peer) ?? null;
    if (reason !== null) return refuse(reason, { claimed: peer.monitor });
    if (commonProtocol(options.protocols, peer.protocols) === null) return refuseBuild(options, peer);
    const greetings = { dialler: own, acceptor: peer, binding: options.binding() };
    const secret = secrets[peer.chosen ?? 0] ?? null;
    session = { greetings, secret };
    return { kind: 'reply', args: ['QUORATE', 'PROOF', secret === null ? '' : proofOf('dialler', secret, greetings)] };
  };
  const refusalReason = ({ monitor, peer, chosen }: Challenge): RefusalReason | null => {
    if (monitor !== options.expected || peer !== own.monitor) return 'other-monitor';
    if (chosen === null) return secrets.length === 0 ? null : 'secret-missing-there';
    return chosen < secrets.length ? null : 'malformed';
  };
  const onReady = (proof: string, agreed: NonNullable<typeof session>): HandshakeStep => {
    const { greetings, secret } = agreed;
    const peer = greetings.acceptor;
    if (secret === null) return { kind: 'done', args: null, agreed: { peer, secret, keys: null } };
    if (!isProofOf('acceptor', secret, { greetings, proof })) return refuse('wrong-secret', { claimed: peer.monitor });
    return { kind: 'done', args: null, agreed: { peer, secret, keys: keysOf('dialler', secret, greetings) } };
  };
  const isProven = (notice = ''): boolean =>
    keys.length === 0 || keys.some((key) => constantTimeEqual(notice, proofOfRemoval(key, own)));

  return {
    opening: [...LINK_COMMAND, encodeGreeting({ ...own, proofs: keys.map((key) => proofOfOpening(key, own)) })],
    receive(args) {
      const command = parseCommand(args);
      if (command?.word === 'CHALLENGE' && session === null) return onChallenge(command.text);
      if (command?.word === 'READY' && session !== null) return onReady(command.text, session);
      if (command === null && session === null) return NOT_QUORATE;
      const step = broken(command, session?.greetings.acceptor.monitor ?? null);
      const isForged =
        step.kind === 'refused' && step.refusal.reason === 'removed-here' && !isProven(step.refusal.notice);
      return isForged ? refuse('malformed') : step;
    },
  };
}

const NOT_QUORATE: HandshakeStep = {
  kind: 'refused',
  args: null,
  refusal: { reason: 'not-quorate', claimed: null },
};
