import type { PauseNotice } from '../../sentinel/index.js';
import { zonedTime } from '../values/times.js';

/** What an operator has switched off, until when, and why; without a full stop. */
export function pauseText({ untilUnixMs, reason }: PauseNotice): string {
  return `Automatic failovers are paused until ${zonedTime(untilUnixMs)}: ${reason}`;
}
