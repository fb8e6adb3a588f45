// The results of the address benchmark, as progress lines and Markdown tables.

import type { AttributedFrame } from '../../../test/kit/lab/watch/frames.js';
import type { Answer } from '../../../test/kit/lab/watch/watch.js';
import type { Announced } from './frames.js';

export interface RunResult {
  readonly what: string;
  /** When the fault began. */
  readonly atMs: number;
  /** The first response from another host, for each address; empty if the addresses did not move. */
  readonly answers: readonly Answer[];
  /** How long two hosts held the same address. */
  readonly overlapMs: number;
  readonly announced: Announced;
  readonly idle: readonly IdleResult[];
}

/** What a client saw that was connected through an address but sent nothing. */
export interface IdleResult {
  readonly address: string;
  /** From the switchover request until the connection was reset. */
  readonly resetMs: number;
  /** From the old host's last response until the reset. Negative if the reset came first. */
  readonly sinceLastAnswerMs: number;
  /** From the request until a write through the address was accepted. */
  readonly writesMs: number;
}

/** Whether two hosts held the same address, or a host claimed an address that it did not hold. */
export function hasViolation({ overlapMs, announced }: RunResult): boolean {
  return overlapMs > 0 || announced.wrong.length > 0;
}

/** The progress line for a finished run. */
export function lineOf({ what, atMs, answers, overlapMs, announced, idle }: RunResult): string {
  const moved = answers.map((answer) => `${text(answer.atMs - atMs)} ms, gap ${text(answer.gapMs)} ms`).join(' and ');
  const reset = idle.map(({ resetMs, writesMs }) => `; reset ${text(resetMs)} ms, writes ${text(writesMs)} ms`);
  const first = announced.wrong.slice(0, MAX_NAMED).map(frameText(atMs));
  const wrong = first.length === 0 ? '' : `; invalid frames: ${announced.wrong.length}: ${first.join(', ')}`;
  return `${what}: ${moved || '-'}, overlap ${text(overlapMs)} ms${reset.join('')}${wrong}\n`;
}

const MAX_NAMED = 5;

function frameText(sinceMs: number): (frame: AttributedFrame) => string {
  return ({ atMs, host, form, address }) => `after ${text(atMs - sinceMs)} ms ${form} of ${address} by ${host}`;
}

export function reportOf(results: readonly RunResult[]): string {
  return [movesTable(results), framesTable(results), idleTable(results)].filter(Boolean).join('\n');
}

/** IPv4 is the first address, IPv6 the second. */
function movesTable(results: readonly RunResult[]): string {
  const head = [
    'fault',
    'runs',
    'until another host responds: IPv4',
    'IPv6',
    'outage: IPv4',
    'IPv6',
    'maximum overlap',
  ];
  return table(
    head,
    byFault(results).map(([what, runs]) => {
      const each = (of: (answer: Answer, run: RunResult) => number) =>
        [0, 1].map((index) => medianAndMax(runs.flatMap((run) => valuesOf(run.answers[index], (one) => of(one, run)))));
      const moved = each((answer, run) => answer.atMs - run.atMs);
      const gaps = each(({ gapMs }) => gapMs);
      return [what, runs.length, ...moved, ...gaps, text(Math.max(...runs.map((run) => run.overlapMs)))];
    }),
  );
}

function framesTable(results: readonly RunResult[]): string {
  const head = [
    'frames',
    'first announcement after',
    'since the last claim by the old host',
    'ARP requests',
    'ARP replies',
    'NA',
    'maximum invalid frames',
  ];
  return table(
    head,
    byFault(results).map(([what, runs]) => {
      const all = runs.map(({ announced }) => announced);
      const times = (of: (one: Announced) => number | null) => medianAndMax(all.flatMap((one) => of(one) ?? []));
      const counts = (of: (one: Announced) => number) => text(middleOf(all.map(of)));
      return [
        what,
        times(({ firstMs }) => firstMs),
        times(({ sinceLastClaimMs }) => sinceLastClaimMs),
        counts(({ requests }) => requests),
        counts(({ replies }) => replies),
        counts(({ advertisements }) => advertisements),
        Math.max(...all.map(({ wrong }) => wrong.length)),
      ];
    }),
  );
}

function idleTable(results: readonly RunResult[]): string {
  const idle = results.flatMap((each) => each.idle);
  const addresses = [...new Set(idle.map(({ address }) => address))];
  const head = [
    'idle client',
    'runs',
    'reset after the request',
    'since the last response from the old host',
    'writes again after the request',
  ];
  const rows = addresses.map((address) => {
    const runs = idle.filter((each) => each.address === address);
    const times = (of: (one: IdleResult) => number) => medianAndMax(runs.map(of));
    const reset = [times(({ resetMs }) => resetMs), times(({ sinceLastAnswerMs }) => sinceLastAnswerMs)];
    return [`switchover, through ${address}`, runs.length, ...reset, times(({ writesMs }) => writesMs)];
  });
  return rows.length === 0 ? '' : table(head, rows);
}

function byFault(results: readonly RunResult[]): readonly (readonly [string, readonly RunResult[]])[] {
  const faults = [...new Set(results.map(({ what }) => what))];
  return faults.map((fault) => [fault, results.filter(({ what }) => what === fault)]);
}

export function table(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const line = (cells: readonly (string | number)[]) => `| ${cells.join(' | ')} |\n`;
  return [line(head), line(head.map(() => '---')), ...rows.map(line)].join('');
}

function valuesOf<T>(one: T | undefined, of: (one: T) => number): readonly number[] {
  return one === undefined ? [] : [of(one)];
}

export function medianAndMax(values: readonly number[]): string {
  return values.length === 0 ? '-' : `${text(middleOf(values))} (${text(Math.max(...values))})`;
}

function middleOf(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
}

function text(ms: number): string {
  return String(Math.round(ms));
}
