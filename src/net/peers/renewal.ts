import type { Cancel, Timers } from '../../platform/timers.js';
import type { Dialler } from './dialler.js';
import type { PeerLink } from './link.js';

/** What is known of a peer to which there may be a link. */
export interface Renewable {
  readonly dialler: Dialler | null;
  readonly link: PeerLink | null;
  /** The secret of the latest link; null if it has none. */
  readonly secret: string | null;
  /** Whether the latest link was made inside TLS. */
  readonly isEncrypted: boolean;
}

/** Renews links after a change of the secrets or of TLS. */
export interface Renewal {
  /**
   * To be called after a change of the secrets or of TLS. Links without TLS, or with another secret than the first, are
   * replaced without a gap. Only the end that dials can do that. If it does not, a link whose secret is no longer valid
   * ends after a while.
   */
  renew(peers: Iterable<Renewable>): void;
  close(): void;
}

/** How long a link with a removed secret may go on: within this time the other hosts need the change, too. */
const GRACE_MS = 60_000;
/** Pause between the ends of two links, so that no monitor loses its majority. */
const STAGGER_MS = 2000;

export interface RenewalOptions {
  readonly secrets: () => readonly string[];
  readonly needsTls: (isEncrypted: boolean) => boolean;
  readonly timers: Timers;
}

/** Ends nothing by itself. */
export function createRenewal(options: RenewalOptions): Renewal {
  const cancels = new Set<Cancel>();
  const dropLater = (peer: Renewable, ms: number): void => {
    const { link } = peer;
    const cancel = options.timers.after(ms, () => {
      cancels.delete(cancel);
      if (peer.link === link) link?.drop('its secret is no longer valid');
    });
    cancels.add(cancel);
  };
  return {
    renew: (peers) => {
      const secrets = options.secrets();
      const isOutdated = ({ secret, isEncrypted }: Renewable): boolean =>
        secret !== (secrets[0] ?? null) || options.needsTls(isEncrypted);
      const outdated = [...peers].filter((peer) => peer.link !== null && isOutdated(peer));
      for (const [index, peer] of outdated.entries()) {
        peer.dialler?.again();
        if (peer.secret !== null && !secrets.includes(peer.secret)) dropLater(peer, GRACE_MS + index * STAGGER_MS);
      }
    },
    close: () => {
      for (const cancel of cancels) cancel();
    },
  };
}
