// Turns validation issues into messages with a source location and a hint.

import { nearest } from 'keepalived-conf/nearest';
import { keyNamesUnder } from './describe.js';
import { pathText, valueAt, type Path } from './path.js';
import type { Problem, Source } from './source.js';

/** A schema or cross-key violation. */
export interface Issue {
  readonly path: Path;
  readonly problem: string;
  readonly hint: string;
  /** The key itself is invalid, rather than its value. */
  readonly isAboutKey?: boolean;
}

/** The fields used from a zod issue. */
export interface SchemaIssue {
  readonly code: string;
  readonly path: readonly PropertyKey[];
  readonly message: string;
  readonly expected?: unknown;
  readonly keys?: readonly string[];
  readonly params?: Readonly<Record<string, unknown>> | undefined;
  readonly maximum?: unknown;
}

export function fromSchema(found: SchemaIssue, source: Source): Issue[] {
  const path = found.path.map((step) => (typeof step === 'symbol' ? step.toString() : step));
  if (found.keys !== undefined) return found.keys.map((key) => unknownKey([...path, key]));
  if (found.code === 'custom') return [customIssue(path, found)];
  if (found.code === 'invalid_type') return [wrongType(path, found.expected, valueAt(source.data, path))];
  if (found.code === 'too_small') return [{ path, problem: 'is empty', hint: 'at least one entry' }];
  if (found.code === 'too_big') {
    return [{ path, problem: 'has too many entries', hint: `at most ${JSON.stringify(found.maximum)}` }];
  }
  return [{ path, problem: found.message, hint: '' }];
}

/** Formats one line: key, problem, value and hint. */
export function describeIssue(issue: Issue, source: Source): Problem {
  const location = issue.isAboutKey === true ? source.locateKey(issue.path) : source.locate(issue.path);
  const found = issue.isAboutKey === true ? '' : foundText(issue.path, valueAt(source.data, issue.path));
  const hint = issue.hint === '' ? '' : `; ${issue.hint}`;
  const key = pathText(issue.isAboutKey === true ? issue.path.slice(0, -1) : issue.path);
  return { ...location, text: `${key === '' ? '' : `${key}: `}${issue.problem}${found}${hint}` };
}

function customIssue(path: Path, { message, params }: SchemaIssue): Issue {
  const hint = params?.['hint'];
  return { path, problem: message, hint: typeof hint === 'string' ? hint : '' };
}

/** Keys that were renamed or removed, and what to write instead. */
const REPLACED_KEYS = new Map([
  ['monitor.lost_and_found.keep', 'use "retention" instead'],
  ['groups[].action_limit', 'use "action_timeout" instead'],
  ['groups[].handover_limit', 'use "switchover_timeout" instead'],
  ['groups[].app', '"app.protocol" was removed: delete "app", and start the program with ts run'],
  ['groups[].command.check_every', 'use "check_interval" instead'],
  ['groups[].command.limit', 'use "timeout" instead'],
  ['groups[].http.min_working', 'use "min_healthy" instead'],
  ['groups[].rabbitmq.look_every', 'use "check_interval" instead'],
]);

export function unknownKey(path: Path): Issue {
  const name = String(path.at(-1));
  const parent = pathText(path.slice(0, -1)).replace(/\[\d+\]/g, '[]');
  const known = keyNamesUnder(parent);
  const likely = nearest(name, known);
  return {
    path,
    problem: `unknown key ${JSON.stringify(name.slice(0, 80))}`,
    hint:
      REPLACED_KEYS.get(`${parent}.${name}`) ??
      (likely === null ? `known keys: ${known.join(', ')}` : `did you mean ${JSON.stringify(likely)}?`),
    isAboutKey: true,
  };
}

function wrongType(path: Path, expected: unknown, value: unknown): Issue {
  const type = expected === 'array' ? 'a list' : 'a mapping';
  if (value === undefined) return { path, problem: 'is missing', hint: `add it: ${type}` };
  const example =
    expected === 'array' ? `write ${String(path.at(-1) ?? '')}: [...]` : 'write "key: value" lines below it';
  return { path, problem: `is not ${type}`, hint: example };
}

function foundText(path: Path, value: unknown): string {
  if (value === undefined || value === null) return '';
  if (/^password$/.test(String(path.at(-1)))) return ' (its value is not shown)';
  if (typeof value === 'object') return ` (found ${Array.isArray(value) ? 'a list' : 'a mapping'})`;
  const text = JSON.stringify(value) ?? 'nothing';
  return ` (found ${text.length > 62 ? `${text.slice(0, 62)}...` : text})`;
}
