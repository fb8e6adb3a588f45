import { ConfLineError, type ConfLine } from './conf-error.js';

/** The parts of one line. */
export interface Directive {
  readonly line: ConfLine;
  /** In lower case, without `sentinel`. */
  readonly name: string;
  readonly args: readonly string[];
  readonly surroundings: ConfSurroundings;
}

/** What a directive needs to know about the host. */
export interface ConfSurroundings {
  /** Absolute; relative paths start from it until a `dir` line changes it. */
  readonly workingDirectory: string;
  /** Why this cannot be the working directory, in the words of the operating system; null if it can. */
  directoryFault(path: string): string | null;
  isExecutable(path: string): boolean;
  /** The numeric address of a name, which is already resolved; null when there is none. */
  addressOf(hostName: string): string | null;
}

/** Throws a ConfLineError for this line. */
export function refuse(directive: Directive, reason: string): never {
  throw new ConfLineError(directive.line, reason);
}

/** One argument. The caller has checked that it exists. */
export function argument({ args }: Directive, place: number): string {
  return args[place] ?? '';
}

/** Null unless the text is yes or no, in any case. */
export function yesNo(text: string): boolean | null {
  const word = text.toLowerCase();
  return word === 'yes' ? true : word === 'no' ? false : null;
}

/** Reads a number as the C library's atoi does: what follows the digits is ignored, no digits are 0. */
export function leadingInteger(text: string): number {
  const value = Number.parseInt(/^\s*[+-]?\d{1,15}/.exec(text)?.[0] ?? '0', 10);
  return value === 0 ? 0 : value;
}
