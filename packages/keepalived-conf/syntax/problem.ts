// The errors and warnings that the parser and the validator report.

/** Lines and columns start at 1. */
export interface Position {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** keepalived rejects an `error`, and usually accepts a `warning`. */
export interface Problem {
  readonly severity: 'error' | 'warning';
  readonly at: Position;
  /** What is wrong. */
  readonly what: string;
  /** What was expected, or how to fix it. */
  readonly hint: string;
}

/** Called for every problem, so that one run can report all of them. */
export type Report = (problem: Problem) => void;

/** Formats as `file:line:column: error: what; hint`, which editors and terminals recognize as a location. */
export function formatProblem({ severity, at, what, hint }: Problem): string {
  return `${at.file}:${at.line}:${at.column}: ${severity}: ${what}; ${hint}`;
}
