// Reads a master's `replica-priority`, which INFO does not show.

import type { Timers } from '../../../platform/timers.js';
import { parseWhole } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { DEFAULT_PRIORITY } from './report.js';
import { settingOf } from '../connection/reply.js';

/** How long the value is cached. */
const FRESH_MS = 10_000;

/** If CONFIG is forbidden, returns the default and does not retry on this connection. */
export function createPriorityReader(link: RedisLink, timers: Timers): () => Promise<number> {
  let priority = DEFAULT_PRIORITY;
  let nextReadMs = Number.NEGATIVE_INFINITY;
  return async () => {
    if (timers.nowMs() < nextReadMs) return priority;
    nextReadMs = timers.nowMs() + FRESH_MS;
    const reply = await link.call('CONFIG', 'GET', 'replica-priority');
    if (reply.kind === 'error') nextReadMs = Number.POSITIVE_INFINITY;
    const configured = parseWhole(settingOf(reply) ?? undefined) ?? DEFAULT_PRIORITY;
    priority = configured < 0 ? DEFAULT_PRIORITY : configured;
    return priority;
  };
}
