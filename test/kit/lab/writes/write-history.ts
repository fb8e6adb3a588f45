// The log in which a lab client records the outcome of each write.

/** Times are on the shared monotonic clock. */
export interface Write {
  readonly client: string;
  readonly value: number;
  readonly sentMs: number;
  /** When the client learned the outcome. */
  readonly endedMs: number;
  /** `address:port` */
  readonly server: string;
  /** Unknown: the connection ended before the answer came. */
  readonly outcome: 'acknowledged' | 'refused' | 'unknown';
  /** The first word of a refusal; otherwise empty. */
  readonly code: string;
}

const LINE = /^(acknowledged|refused|unknown) (\d+) ([\d.]+) ([\d.]+) (\S+)(?: (\S+))?$/;

/** Reads a client's log; an incomplete last line, which may end within an address, is ignored. */
export function readHistory(client: string, text: string): readonly Write[] {
  return text
    .split('\n')
    .slice(0, -1)
    .flatMap((line) => {
      const [, outcome, value, sent, ended, server = '', code = ''] = LINE.exec(line) ?? [];
      if (outcome === undefined) return [];
      const numbers = { value: Number(value), sentMs: Number(sent), endedMs: Number(ended) };
      return [{ client, ...numbers, server, outcome: outcome as Write['outcome'], code }];
    });
}

export function longestGap(writes: readonly Write[]): number {
  const times = writes.filter(({ outcome }) => outcome === 'acknowledged').map(({ endedMs }) => endedMs);
  return Math.max(...times.map((time, place) => time - (times[place - 1] ?? time)));
}
