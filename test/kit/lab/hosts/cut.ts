/** A direction in which all packets are dropped: from one host to another. Hosts are counted from 1. */
export type Way = readonly [from: number, to: number];

/** Both directions between each of the first and each of the second hosts. */
export function between(some: readonly number[], others: readonly number[]): readonly Way[] {
  return [...oneWay(some, others), ...oneWay(others, some)];
}

/** Only the direction from each of the first to each of the second hosts. */
export function oneWay(from: readonly number[], to: readonly number[]): readonly Way[] {
  return from.flatMap((a) => to.filter((b) => b !== a).map((b): Way => [a, b]));
}

/** How many of the hosts a host can still exchange packets with, itself included. */
export function reachOf(host: number, hosts: readonly number[], ways: readonly Way[]): number {
  const isCut = (a: number, b: number) => ways.some(([from, to]) => from === a && to === b);
  return hosts.filter((other) => other === host || (!isCut(host, other) && !isCut(other, host))).length;
}

/**
 * Rules for nftables that drop these packets. They replace all former rules. Host n is behind port `hn` of the bridge.
 */
export function cutScript(ways: readonly Way[]): string {
  const rules = ways.map(([from, to]) => `    iifname "h${from}" oifname "h${to}" drop`);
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
