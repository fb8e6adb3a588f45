// Compares the round trips between the hosts, and their fsync times, with the configured times of the groups.

import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { CheckResult, CompletedCheck } from './check-result.js';

/** A failover needs several round trips and two flushes, so each may take this share of the shortest time. */
const MAX_SHARE = 0.1;

export function latencyResults(completed: readonly CompletedCheck[]): readonly CheckResult[] {
  const slow = completed.flatMap(({ host, document: { group, settings, links, fsync_ms: fsyncMs } }) => {
    const [limit] = ['down_after', 'lease']
      .flatMap((key) => (typeof settings[key] === 'number' ? { key, ms: 1000 * settings[key] } : []))
      .toSorted((a, b) => a.ms - b.ms);
    const check = (what: string, ms: number | null, remedy: string): readonly CheckResult[] => {
      if (limit === undefined || ms === null || ms <= MAX_SHARE * limit.ms) return [];
      const text = `${what} takes ${msText(ms)}, more than a tenth of ${limit.key} in ${group}`;
      const command = `ts config set ${limit.key} ${Math.ceil(ms / MAX_SHARE / 1000)}s --group ${group}`;
      return [{ result: 'warn', hosts: [host], text, hint: `${remedy}, or run: ${command}` }];
    };
    return [
      ...links.flatMap(({ monitor, round_trip_ms: ms }) =>
        check(`a round trip to ${splitAddress(monitor).host}`, ms, 'check the network and the load of both hosts'),
      ),
      // Nobody votes in a watched group.
      ...(settings['watch_only'] === true ? [] : check('an fsync', fsyncMs, 'move monitor.data_dir to a faster disk')),
    ];
  });
  const unmeasured = completed.flatMap(({ host, document }): readonly CheckResult[] => {
    const text = 'an fsync in monitor.data_dir failed or timed out';
    return document.fsync_ms === null ? [{ result: 'warn', hosts: [host], text, hint: 'check that disk' }] : [];
  });
  if (slow.length + unmeasured.length > 0) return [...slow, ...unmeasured];
  const hosts = [...new Set(completed.map(({ host }) => host))];
  return [{ result: 'pass', hosts, text: 'network and disks are fast enough for the configured times', hint: '' }];
}

export function msText(ms: number): string {
  return ms < 1 ? '<1 ms' : `${Math.round(ms)} ms`;
}
