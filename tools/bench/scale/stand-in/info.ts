// A stand-in's reply to INFO. Each section is padded to about the length that it has in Redis 7, so that a monitor has
// as much to parse.

const LINES: Readonly<Record<string, number>> = {
  server: 23,
  clients: 9,
  memory: 50,
  persistence: 30,
  stats: 50,
  replication: 5,
  cpu: 6,
  keyspace: 0,
};

const PADDING = new Map(
  Object.entries(LINES).map(([name, lines]) => [
    name,
    Array.from({ length: lines }, (_, line) => `${name}_padding_${line}:1000000\r\n`).join(''),
  ]),
);

/** Without `names`, all sections. */
export function infoText(names: readonly string[], linesOf: (section: string) => readonly string[]): string {
  const sections = names.length === 0 ? Object.keys(LINES) : names.map((name) => name.toLowerCase());
  return sections.map((name) => [`# ${name}`, ...linesOf(name), PADDING.get(name) ?? ''].join('\r\n')).join('\r\n');
}
