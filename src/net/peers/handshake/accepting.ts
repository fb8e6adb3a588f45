import type { MonitorId } from '../../../../sentinel/index.js';
import { encodeGreeting, readOpening, type Opening } from './greeting.js';
import {
  broken,
  ownGreeting,
  readWord,
  refuse,
  type Handshake,
  type HandshakeOptions,
  type HandshakeStep,
} from './handshake.js';
import { findCommonSecret, isProofOf, keysOf, proofOf, type Greetings } from './proof.js';
import type { RefusalReason } from './refusal.js';

/** What both ends have said, and the secret that both know. */
interface Meeting {
  readonly greetings: Greetings;
  readonly secret: string | null;
}

export interface AcceptingOptions extends HandshakeOptions {
  readonly isWelcome: (monitor: MonitorId) => boolean;
  /** The greeting was right; a proof is still to come. */
  readonly onGreeted: () => void;
}

/** The end that accepts the connection. It refuses a dialler without a common secret at the first command. */
export function createAcceptingHandshake(options: AcceptingOptions): Handshake {
  let meeting: Meeting | null = null;

  const onLink = (text: string): HandshakeStep => {
    const read = readOpening(text);
    if (read.kind === 'otherProtocol') return refuse('other-protocol', { theirProtocol: read.protocol });
    if (read.kind === 'malformed') return refuse('malformed');
    const peer = read.greeting;
    const common = findCommonSecret(options.secrets, peer);
    const objection = objectionTo(peer, common !== null);
    if (objection !== null) return refuse(objection, { claimed: peer.monitor });
    options.onGreeted();
    const own = ownGreeting(options, peer.monitor);
    meeting = {
      greetings: { dialler: peer, acceptor: own, binding: options.binding() },
      secret: common?.secret ?? null,
    };
    return { kind: 'reply', args: ['QUORATE', 'CHALLENGE', encodeGreeting({ ...own, chosen: common?.place ?? null })] };
  };
  const objectionTo = (peer: Opening, hasCommonSecret: boolean): RefusalReason | null => {
    const [knowsSecret, offersSecret] = [options.secrets.length > 0, peer.proofs.length > 0];
    if (peer.peer !== options.self.monitor) return 'meant-for-another';
    if (peer.monitor === options.self.monitor) return 'wrong-direction';
    if (offersSecret && !knowsSecret) return 'secret-lacking-here';
    if (knowsSecret && !offersSecret) return 'secret-lacking-there';
    if (knowsSecret && !hasCommonSecret) return 'wrong-secret';
    if (!options.isWelcome(peer.monitor)) return 'unknown-here';
    return peer.monitor > options.self.monitor ? 'wrong-direction' : null;
  };
  const onProof = (proof: string, { greetings, secret }: Meeting): HandshakeStep => {
    const peer = greetings.dialler;
    if (secret === null) return { kind: 'done', args: ['QUORATE', 'READY', ''], agreed: { peer, secret, keys: null } };
    if (!isProofOf('dialler', secret, { greetings, proof })) return refuse('wrong-secret', { claimed: peer.monitor });
    const args = ['QUORATE', 'READY', proofOf('acceptor', secret, greetings)];
    return { kind: 'done', args, agreed: { peer, secret, keys: keysOf('acceptor', secret, greetings) } };
  };

  return {
    receive(args) {
      const said = readWord(args);
      if (said?.word === 'LINK' && meeting === null) return onLink(said.text);
      if (said?.word === 'PROOF' && meeting !== null) return onProof(said.text, meeting);
      return broken(said, meeting?.greetings.dialler.monitor ?? null);
    },
  };
}
