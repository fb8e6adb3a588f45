// Asks what a change of master would not carry over. The successor's own monitor answers, because only a host with a server
// can inspect the databases.

import * as z from 'zod/mini';
import { hostOf } from '../../../sentinel/index.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { PeerChannel } from '../../net/peers/channel.js';
import { errorMessage } from '../../platform/errors.js';
import { serverSchema } from '../../platform/values/schemas.js';
import type { Groups } from './groups.js';

const CAUTIONS = {
  name: 'cautions',
  request: z.object({ group: z.string(), from: z.nullable(serverSchema), to: serverSchema }),
  reply: z.readonly(z.array(z.object({ text: z.string(), isLoss: z.boolean() }))),
  timeoutMs: 10_000,
};

export function serveCautions(channel: PeerChannel, groups: Pick<Groups, 'get'>): Supervisor['cautions'] {
  const ask = channel.serve(
    CAUTIONS,
    async ({ group, ...change }) => (await groups.get(group)?.cautions?.(change)) ?? [],
  );
  return async (group, change) => {
    const snapshot = groups.get(group)?.snapshot();
    if (snapshot === undefined || groups.get(group)?.hasCautions !== true) return [];
    const { monitor = snapshot.self } =
      snapshot.monitors.find((each) => each.isLive && hostOf(each.monitor) === hostOf(change.to)) ?? {};
    return ask(monitor, { group, ...change }).catch((error: unknown) => [
      { isLoss: true, text: `What would be lost is unknown: ${errorMessage(error)}.` },
    ]);
  };
}
