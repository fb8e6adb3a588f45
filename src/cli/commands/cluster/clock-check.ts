import type { AnsweredCheck, CheckResult } from './check-result.js';

/** Smaller differences do not mix up the order of a history. */
const MAX_MS = 1000;

/** Compares what the clocks of the monitors show. Nothing but the order of histories and logs depends on it. */
export function clockResults(answered: readonly AnsweredCheck[]): readonly CheckResult[] {
  const clocks = answered.map(clockOf).toSorted((a, b) => a.aheadMs - b.aheadMs);
  const [slow, fast] = [clocks[0], clocks.at(-1)];
  if (slow === undefined || fast === undefined || slow === fast) return [];
  const hosts = answered.map(({ host }) => host);
  const [apartMs, doubtMs] = [fast.aheadMs - slow.aheadMs, slow.doubtMs + fast.doubtMs];
  if (apartMs + doubtMs <= MAX_MS) {
    return [{ result: 'pass', hosts, text: 'the same time on all clocks', hint: '' }];
  }
  if (apartMs - doubtMs > MAX_MS) {
    const text = `the clock of ${fast.host} is ${(apartMs / 1000).toFixed(1)} s ahead of that of ${slow.host}`;
    const hint = 'let NTP set them: histories and logs are in the order of these clocks';
    return [{ result: 'warn', hosts: [slow.host, fast.host], text, hint }];
  }
  const text = 'the answers came too slowly to compare the clocks';
  return [{ result: 'unverified', hosts, text, hint: 'repeat the command' }];
}

/** As in NTP (RFC 5905, 8): a request and its answer take the same time, or `doubtMs` more or less. */
function clockOf({ host, document, sentAtMs, receivedAtMs }: AnsweredCheck) {
  const [askedAtMs, answeredAtMs] = [Date.parse(document.asked_at), Date.parse(document.answered_at)];
  return {
    host,
    aheadMs: (askedAtMs - sentAtMs + (answeredAtMs - receivedAtMs)) / 2,
    doubtMs: (receivedAtMs - sentAtMs - (answeredAtMs - askedAtMs)) / 2,
  };
}
