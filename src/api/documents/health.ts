import type { GroupSnapshot } from '../../../sentinel/index.js';
import { muteText } from '../../texts/vote-refusal-text.js';

/** The answer of `/healthz`. */
export interface HealthDocument {
  readonly status: 'ok' | 'failing';
  /** One sentence for each group in which this monitor cannot vote; empty when all is well. */
  readonly reasons: readonly string[];
}

/**
 * Whether this monitor does its part. Any answer shows that the event loop runs, because both share one thread. So only
 * the right to vote is checked.
 */
export function healthDocument(snapshots: readonly GroupSnapshot[]): HealthDocument {
  const reasons = snapshots.flatMap(({ group, monitors }) => {
    const muted = monitors.find(({ isSelf }) => isSelf)?.muted ?? null;
    return muted === null ? [] : [`${group}: ${muteText(muted)}`];
  });
  return { status: reasons.length === 0 ? 'ok' : 'failing', reasons };
}
