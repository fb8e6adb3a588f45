import type { MonitorSnapshot } from '../../../sentinel/index.js';
import { muteText } from '../../texts/vote-refusal-text.js';
import { factDocument, type FactDocument } from './fact.js';
import { toSeconds } from '../../platform/values/times.js';

/** One monitor of a group, as the monitor that answers knows it. */
export interface MonitorDocument {
  readonly monitor: string;
  readonly is_live: boolean;
  /** Null for the answering monitor itself, and for one that never spoke. */
  readonly heard_seconds: number | null;
  readonly promised_epoch: number | null;
  readonly voted_for: string | null;
  /** Why it cannot vote; null when it can. */
  readonly muted: FactDocument | null;
  readonly protocol: 'quorate' | 'sentinel';
}

/** Makes the public document of one monitor; pure. */
export function monitorDocument(monitor: MonitorSnapshot): MonitorDocument {
  return {
    monitor: monitor.monitor,
    is_live: monitor.isLive,
    heard_seconds: toSeconds(monitor.heardAgoMs),
    promised_epoch: monitor.promised,
    voted_for: monitor.votedFor,
    muted: monitor.muted === null ? null : factDocument(monitor.muted, muteText(monitor.muted)),
    protocol: monitor.speaksNative ? 'quorate' : 'sentinel',
  };
}
