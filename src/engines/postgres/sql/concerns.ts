import type { Concern, ServerId } from '../../../../sentinel/index.js';
import { isPaused, type Facts } from './facts.js';

/** Why a standby does not replay all that it receives; null if it does. */
export function replayConcern(server: ServerId, facts: Facts): (Concern & { word: string; text: string }) | null {
  if (facts.recovery_target !== null) {
    const text = `${server} has ${facts.recovery_target} set, so a promotion would drop the WAL after that target. Remove the setting from postgresql.conf and postgresql.auto.conf, and restart the server.`;
    return { word: 'recovery target', text };
  }
  if (isPaused(facts)) {
    const text = `${server} does not replay the WAL that it receives, and would not follow a new master. Run there: select pg_wal_replay_resume()`;
    return { word: 'replay paused', text };
  }
  const text = `${server} has recovery_min_apply_delay set, and would follow a new master only after that delay. Set it to 0 and reload the server, or remove the server from the group.`;
  return facts.has_apply_delay ? { word: 'replay delayed', text } : null;
}
