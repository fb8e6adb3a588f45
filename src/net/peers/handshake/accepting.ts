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
import { findCommonSecret, isProofOf, keysOf, proofOf, type Greetings } from './proof.js';
import type { RefusalReason } from './refusal.js';

interface Session {
  readonly greetings: Greetings;
  readonly secret: string | null;
}

export interface AcceptingOptions extends HandshakeOptions {
  readonly isKnownPeer: (monitor: MonitorId) => boolean;
  /** The greeting was valid; the proof is still pending. */
  readonly onGreeted: () => void;
}

/** Rejects a dialler without a common secret on its first command. */
export function createAcceptingHandshake(options: AcceptingOptions): Handshake {
  let session: Session | null = null;

  const onLink = (text: string): HandshakeStep => {
    const peer = readOpening(text);
    if (peer === null) return refuse('malformed');
    const common = findCommonSecret(options.secrets, peer);
    const reason = refusalReason(peer, common !== null);
    if (reason !== null) return refuse(reason, { claimed: peer.monitor });
    if (commonProtocol(options.protocols, peer.protocols) === null) return refuseBuild(options, peer);
    options.onGreeted();
    const own = ownGreeting(options, peer.monitor);
    session = {
      greetings: { dialler: peer, acceptor: own, binding: options.binding() },
      secret: common?.secret ?? null,
    };
    return { kind: 'reply', args: ['QUORATE', 'CHALLENGE', encodeGreeting({ ...own, chosen: common?.index ?? null })] };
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
