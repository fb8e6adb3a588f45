import type { MonitorId } from '../../../../sentinel/index.js';
import { LINK_PROTOCOL } from './greeting.js';
import type { RateLimitedLog } from '../../../platform/rate-limited-log.js';
import { REFUSAL_TEXTS, type LinkRefusal } from './refusal.js';

/** A handshake that came to nothing. */
export interface RefusedHandshake {
  readonly refusal: LinkRefusal;
  /** Where the other end is. */
  readonly remote: string;
  /** The monitor that was dialled; null when the other end dialled. */
  readonly dialled: MonitorId | null;
}

/** Tells the operator why two monitors do not link, once a minute for each reason and address. */
export function tellRefusal(limitedLog: RateLimitedLog, { refusal, remote, dialled }: RefusedHandshake): void {
  const { reason, theirProtocol, claimed } = refusal;
  if (reason === 'closed' && dialled === null) return;
  const peer = dialled ?? claimed;
  const protocols = theirProtocol === null ? {} : { ourProtocol: LINK_PROTOCOL, theirProtocol };
  const fields = { peer, claimed, remote, reason, ...protocols };
  const key = `${reason} ${dialled ?? remote}`;
  if (reason === 'unknown-here') limitedLog.warnOnce(`${key} ${peer}`, fields, REFUSAL_TEXTS[reason]);
  else limitedLog.warnOnceAMinute(key, fields, REFUSAL_TEXTS[reason]);
}
