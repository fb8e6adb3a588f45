// The acceptor's side of the handshake.

import type { MonitorId } from '../../../../sentinel/index.js';
import { commonProtocol, encodeGreeting, readOpening, type Opening } from './greeting.js';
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
import { findCommonKey, isProofOf, keysOf, openingKeyOf, proofOf, proofOfRemoval, type Greetings } from './proof.js';
import type { RefusalReason } from './refusal.js';

interface Session {
  readonly greetings: Greetings;
  readonly secret: string | null;
}

export interface AcceptingOptions extends HandshakeOptions {
  readonly isKnownPeer: (monitor: MonitorId) => boolean;
  /** If the monitor was removed, the opening keys of all secrets that it may have; otherwise null. */
  readonly keysOfRemoved?: (monitor: MonitorId) => readonly string[] | null;
  /** The greeting was valid; the proof is still pending. */
  readonly onGreeted: () => void;
}

/** Rejects a dialler without a common secret on its first command. */
export function createAcceptingHandshake(options: AcceptingOptions): Handshake {
  let session: Session | null = null;

  const onLink = (text: string): HandshakeStep => {
    const peer = readOpening(text);
    if (peer === null) return refuse('malformed');
    const common = findCommonKey(options.secrets.map(openingKeyOf), peer);
    const notice = common === null || !isCompatible(peer) ? removalNotice(peer) : null;
    if (notice !== null) return refuse('removed-there', { claimed: peer.monitor, notice });
    const reason = refusalReason(peer, common !== null);
    if (reason !== null) return refuse(reason, { claimed: peer.monitor });
    if (!isCompatible(peer)) return refuseBuild(options, peer);
    options.onGreeted();
    const own = ownGreeting(options, peer.monitor);
    session = {
      greetings: { dialler: peer, acceptor: own, binding: options.binding() },
      secret: options.secrets[common?.ours ?? 0] ?? null,
    };
    return {
      kind: 'reply',
      args: ['QUORATE', 'CHALLENGE', encodeGreeting({ ...own, chosen: common?.theirs ?? null })],
    };
  };
  const isCompatible = (peer: Opening): boolean => commonProtocol(options.protocols, peer.protocols) !== null;
  /** Only a dialler that proves a secret gets one. Without secrets, the notice is empty. */
  const removalNotice = (peer: Opening): string | null => {
    const keys = peer.peer === options.self.monitor ? (options.keysOfRemoved?.(peer.monitor) ?? null) : null;
    if (keys === null || peer.proofs.length === 0) return keys && '';
    const key = keys[findCommonKey(keys, peer)?.ours ?? -1];
    return key === undefined ? null : proofOfRemoval(key, peer);
  };
  const refusalReason = (peer: Opening, hasCommonSecret: boolean): RefusalReason | null => {
    const [knowsSecret, offersSecret] = [options.secrets.length > 0, peer.proofs.length > 0];
    if (peer.peer !== options.self.monitor) return 'meant-for-another';
    if (peer.monitor === options.self.monitor) return 'wrong-direction';
    if (offersSecret && !knowsSecret) return 'secret-missing-here';
    if (knowsSecret && !offersSecret) return 'secret-missing-there';
    if (knowsSecret && !hasCommonSecret) return 'wrong-secret';
    if (!options.isKnownPeer(peer.monitor)) return 'unknown-here';
    return peer.monitor > options.self.monitor ? 'wrong-direction' : (options.refusalOf?.(peer) ?? null);
  };
  const onProof = (proof: string, { greetings, secret }: Session): HandshakeStep => {
    const peer = greetings.dialler;
    if (secret === null) return { kind: 'done', args: ['QUORATE', 'READY', ''], agreed: { peer, secret, keys: null } };
    if (!isProofOf('dialler', secret, { greetings, proof })) return refuse('wrong-secret', { claimed: peer.monitor });
    const args = ['QUORATE', 'READY', proofOf('acceptor', secret, greetings)];
    return { kind: 'done', args, agreed: { peer, secret, keys: keysOf('acceptor', secret, greetings) } };
  };

  return {
    receive(args) {
      const command = parseCommand(args);
      if (command?.word === 'LINK' && session === null) return onLink(command.text);
      if (command?.word === 'PROOF' && session !== null) return onProof(command.text, session);
      return broken(command, session?.greetings.dialler.monitor ?? null);
    },
  };
}
