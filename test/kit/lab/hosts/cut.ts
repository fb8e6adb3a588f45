// Network partitions, as sets of directions in which packets are dropped.

/** Hosts are numbered from 1. */
export type Direction = readonly [from: number, to: number];

/** Both directions between the two sets of hosts. */
export function between(some: readonly number[], others: readonly number[]): readonly Direction[] {
  return [...oneWay(some, others), ...oneWay(others, some)];
}

export function oneWay(from: readonly number[], to: readonly number[]): readonly Direction[] {
  return from.flatMap((a) => to.filter((b) => b !== a).map((b): Direction => [a, b]));
}

/** The number of hosts with which `host` can still exchange packets, including itself. */
export function reachOf(host: number, hosts: readonly number[], directions: readonly Direction[]): number {
  const isCut = (a: number, b: number) => directions.some(([from, to]) => from === a && to === b);
  return hosts.filter((other) => other === host || (!isCut(host, other) && !isCut(other, host))).length;
}

/** An nftables script that replaces all earlier rules. Host n is on bridge port `hn`. */
export function cutScript(directions: readonly Direction[]): string {
  const rules = directions.map(([from, to]) => `    iifname "h${from}" oifname "h${to}" drop`);
  return [
    'add table bridge qlab',
    'delete table bridge qlab',
    'table bridge qlab {',
    '  chain forward {',
    '    type filter hook forward priority 0; policy accept;',
    ...rules,
    '  }',
    '}',
    '',
  ].join('\n');
}
