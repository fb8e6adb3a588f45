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
  /** `current` is the part of `all` in which the peer is not a former member. */
  const wantedBy = new Map<MonitorId, { readonly all: Set<string>; readonly current: Set<string> }>();
  const release = (group: string, peer: MonitorId): void => {
    const wanting = wantedBy.get(peer);
    if (wanting?.all.delete(group) !== true) return;
    wanting.current.delete(group);
    if (wanting.all.size > 0) return links.add(peer, { isFormer: wanting.current.size === 0 });
    wantedBy.delete(peer);
    links.remove(peer);
  };
  return {
    want: (group, peer, isFormer) => {
      const wanting = wantedBy.get(peer) ?? { all: new Set(), current: new Set() };
      wantedBy.set(peer, wanting);
      wanting.all.add(group);
      if (isFormer) wanting.current.delete(group);
      else wanting.current.add(group);
      links.add(peer, { isFormer: wanting.current.size === 0 });
    },
    release,
    releaseAll: (group) => {
      for (const peer of wantedBy.keys()) release(group, peer);
    },
  };
}
