// Replaces links after the secrets are reloaded.

import type { Cancel, Timers } from '../../platform/timers.js';
import type { Dialler } from './dialler.js';
import type { PeerLink } from './link.js';

export interface Renewable {
  readonly dialler: Dialler | null;
  readonly link: PeerLink | null;
  /** The secret of the latest link; null if it has none. */
  readonly secret: string | null;
}

export interface Renewal {
  /**
   * Replaces, without interruption, links that do not use the preferred secret. Only the dialler can do so.
   * A link that still uses a removed secret is dropped after a grace period.
   */
  renew(peers: Iterable<Renewable>): void;
  close(): void;
}

/** How long a link may use a removed secret. The other hosts must be updated within this time. */
const GRACE_MS = 60_000;
/** Links are dropped one at a time, so that no monitor loses its majority. */
const STAGGER_MS = 2000;

export interface RenewalOptions {
  readonly secrets: () => readonly string[];
  readonly timers: Timers;
}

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
      const outdated = [...peers].filter((peer) => peer.link !== null && peer.secret !== (secrets[0] ?? null));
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
