// Finds out when each server accepted writes. Real servers are written to. Thousands of stand-ins could not be written
// to often enough without loading the machine, so they log the exact times themselves. They cannot know that the
// kernel drops their traffic, so the old masters are written to as well.

import { readFileSync } from 'node:fs';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { keepWriting, type Target } from './clients.js';
import type { Cluster } from './cluster.js';
import { FIRST_HOST, FIRST_PORT, groupsOf } from './plan.js';

/** From a server's first acceptance of writes to its last. */
export interface Span extends Target {
  readonly fromMs: number;
  readonly toMs: number;
}

const [WRITES_PER_MS, MIN_PERIOD_MS] = [2, 5];

export function watchWritability(cluster: Cluster, hosts: readonly number[]): { spans(): Span[]; stop(): void } {
  const { hasStandIns } = cluster.plan;
  const written = hosts.filter((host) => !hasStandIns || host === FIRST_HOST);
  const targets = written.flatMap((host) => groupsOf(cluster.plan).map((group) => ({ host, group })));
  const { writers, stop } = keepWriting(targets, Math.max(MIN_PERIOD_MS, targets.length / WRITES_PER_MS));
  const seen = () => writers.flatMap(({ target, accepted }) => (accepted === null ? [] : { ...target, ...accepted }));
  // The first write that was never acknowledged is an upper bound.
  const clip = (span: Span): Span => {
    const unansweredMs = span.host === FIRST_HOST ? writers[span.group]?.unansweredSinceMs : null;
    return { ...span, toMs: Math.min(span.toMs, unansweredMs ?? span.toMs) };
  };
  return { spans: hasStandIns ? () => loggedSpans(cluster, hosts).map(clip) : seen, stop };
}

function loggedSpans(cluster: Cluster, hosts: readonly number[]): Span[] {
  const nowMs = sharedNowMs();
  return cluster.hosts
    .filter(({ number }) => hosts.includes(number))
    .flatMap(({ number: host, serverLogs }) => {
      const spans = new Map<number, Span>();
      const text = serverLogs.map((file) => readFileSync(file, 'latin1')).join('');
      for (const [, port, isWritable, atMs] of text.matchAll(/^(\d+) ([01]) ([\d.]+)\n/gm)) {
        const group = Number(port) - FIRST_PORT;
        const fromMs = spans.get(group)?.fromMs ?? Number(atMs);
        spans.set(group, { host, group, fromMs, toMs: isWritable === '1' ? nowMs : Number(atMs) });
      }
      return [...spans.values()];
    });
}
