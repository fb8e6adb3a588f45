import { PORTS } from '../local-hosts/free-ports.js';
import type { Host } from '../local-hosts/cluster.js';
import type { TourStep } from './tour.js';
import type { DemoEngine } from './engines.js';

/** What the user can try once everything runs. Commands are complete: they can be copied as they stand. */
export function invitation({
  engine,
  hosts,
  master,
  group,
}: {
  engine: DemoEngine;
  hosts: readonly Host[];
  master: Host;
  group: string;
}): string {
  const { address } = hosts[0] ?? master;
  const others = hosts.filter((host) => host !== master);
  const nextOrder = [...others.slice(0, 1), master, ...others.slice(1)].map((host) => host.address);
  const tries = [
    [`kill -9 ${master.server.pid()}`, `kill the master, ${master.address}`],
    [`bin/ts watch --monitor ${address}`, 'the table as it changes; every monitor shows the same'],
    [`bin/ts why --monitor ${address}`, 'why there is a new master, and what would happen next'],
    [`bin/ts history --monitor ${address}`, 'what has happened'],
    [`bin/ts add server ${nextOrder.join(' ')} --monitor ${address}`, `make ${nextOrder[0]} the master`],
    ...engine.tries({ addresses: hosts.map((host) => host.address), master: master.address, group }),
  ] as const;
  const lines = tries.flatMap(([command, meaning]) => [`  # ${meaning}`, `  ${command}`]);
  const page = `The live page: http://${address}:${PORTS.http}/`;
  return [page, '', 'Try in another terminal, in this folder:', '', ...lines, ''].join('\n');
}

/** The keys of the running demo. */
export const KEYS_TEXT =
  'Here: k kills the master, r restarts what is down, t shows the table, q or Ctrl-C stops all (each with Enter).';

/** A step of the tour for people. */
export function stepText({ title, table, figures }: TourStep): string {
  const figureLines = Object.entries(figures).map(
    ([name, value]) => `  ${FIGURE_NAMES[name] ?? name}: ${shown(value)}`,
  );
  return [`== ${title}`, ...figureLines, '', table.trimEnd(), ''].join('\n');
}

const FIGURE_NAMES: Readonly<Record<string, string>> = {
  killed: 'killed',
  master: 'master',
  replica: 'replica',
  withoutMasterMs: 'time without a writable master, in ms',
  longestWaitMs: 'longest wait of a write, in ms',
  lostWrites: 'acknowledged writes lost',
  redirects: 'writes tried again, by reason',
};

function shown(value: TourStep['figures'][string]): string {
  if (typeof value !== 'object') return String(value);
  const entries = Object.entries(value);
  return entries.length === 0 ? 'none' : entries.map(([kind, count]) => `${kind} ${count}`).join(', ');
}
