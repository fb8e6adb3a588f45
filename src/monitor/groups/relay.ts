// Lets a monitor probe a remote server through that server's local monitor.

import * as z from 'zod/mini';
import { hostOf, type MonitorId } from '../../../sentinel/index.js';
import type { Relay } from '../../engines/contract/engine-kind.js';
import type { PeerChannel } from '../../net/peers/channel.js';

/** The request is the name of the group. Each caller gives its own timeout. */
const PROBE = { name: 'probe', request: z.string(), reply: z.unknown(), timeoutMs: 0, isOpen: true } as const;

/** `linkedIn` returns a group's currently linked peers. The result returns the relay of a group. */
export function createRelays(
  channel: PeerChannel,
  linkedIn: (group: string) => readonly MonitorId[],
): (group: string) => Relay {
  const handlers = new Map<string, () => Promise<unknown>>();
  const probe = channel.serve(PROBE, async (group) => (await handlers.get(group)?.()) ?? null);
  return (group) => ({
    ask: async (server, timeoutMs) => {
      const localMonitor = linkedIn(group).find((monitor) => hostOf(monitor) === hostOf(server));
      return localMonitor === undefined ? null : probe(localMonitor, group, timeoutMs).catch(() => null);
    },
    serve: (answer) => void handlers.set(group, answer),
  });
}
