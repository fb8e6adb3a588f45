// Estimates the skew between the monitors' wall clocks. Skew affects only the order of history and log entries.

import type { CompletedCheck, CheckResult } from './check-result.js';

/** A smaller skew does not noticeably reorder the history. */
const MAX_MS = 1000;

export function clockResults(completed: readonly CompletedCheck[]): readonly CheckResult[] {
  const clocks = completed.map(clockOf).toSorted((a, b) => a.aheadMs - b.aheadMs);
  const [slow, fast] = [clocks[0], clocks.at(-1)];
  if (slow === undefined || fast === undefined || slow === fast) return [];
  const hosts = completed.map(({ host }) => host);
  const [apartMs, uncertaintyMs] = [fast.aheadMs - slow.aheadMs, slow.uncertaintyMs + fast.uncertaintyMs];
  if (apartMs + uncertaintyMs <= MAX_MS) {
    return [{ result: 'pass', hosts, text: 'clocks are synchronized', hint: '' }];
  }
  if (apartMs - uncertaintyMs > MAX_MS) {
    const text = `the clock of ${fast.host} is ${(apartMs / 1000).toFixed(1)} s ahead of that of ${slow.host}`;
    const hint = 'enable NTP: history and log entries are ordered by these clocks';
    return [{ result: 'warn', hosts: [slow.host, fast.host], text, hint }];
  }
  const text = 'responses were too slow to compare the clocks';
  return [{ result: 'unverified', hosts, text, hint: 'repeat the command' }];
}

/** As in NTP (RFC 5905, section 8): assumes symmetric delays, with an error of at most `uncertaintyMs`. */
function clockOf({ host, document, sentAtMs, receivedAtMs }: CompletedCheck) {
  const [askedAtMs, answeredAtMs] = [Date.parse(document.received_at), Date.parse(document.responded_at)];
  return {
    host,
    aheadMs: (askedAtMs - sentAtMs + (answeredAtMs - receivedAtMs)) / 2,
    uncertaintyMs: (receivedAtMs - sentAtMs - (answeredAtMs - askedAtMs)) / 2,
  };
}
