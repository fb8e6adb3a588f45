// Tracks which groups need each peer. The groups share one link, which is closed when none needs it.

import type { MonitorId } from '../../../sentinel/index.js';
import type { PeerLinks } from './links.js';

export interface WantedPeers {
  /** `isFormer`: the group only needs to notify the peer of its removal. */
  want(group: string, peer: MonitorId, isFormer: boolean): void;
  release(group: string, peer: MonitorId): void;
  /** For a group that has stopped. */
  releaseAll(group: string): void;
}

export function createWantedPeers({ links }: { readonly links: Pick<PeerLinks, 'add' | 'remove'> }): WantedPeers {
  const wantedBy = new Map<MonitorId, Map<string, boolean>>();
  const follow = (peer: MonitorId): void => {
    const wanting = wantedBy.get(peer);
    if (wanting === undefined || wanting.size === 0) {
      wantedBy.delete(peer);
      return links.remove(peer);
    }
    links.add(peer, { isFormer: [...wanting.values()].every((isFormer) => isFormer) });
  };
  return {
    want: (group, peer, isFormer) => {
      const wanting = wantedBy.get(peer) ?? new Map<string, boolean>();
      wantedBy.set(peer, wanting.set(group, isFormer));
      follow(peer);
    },
    release: (group, peer) => {
      if (wantedBy.get(peer)?.delete(group) === true) follow(peer);
    },
    releaseAll: (group) => {
      for (const [peer, wanting] of wantedBy) if (wanting.delete(group)) follow(peer);
    },
  };
}
