import type { MonitorId } from '../../../sentinel/index.js';
import type { PeerLinks } from './links.js';

/** Records which groups need a link to which monitor. All groups share one link, which ends when none needs it. */
export interface WantedPeers {
  /** `isFormer`: the group only has to tell the peer that it was removed. */
  want(group: string, peer: MonitorId, isFormer: boolean): void;
  release(group: string, peer: MonitorId): void;
}

/** Adds no link by itself. */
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
  };
}
