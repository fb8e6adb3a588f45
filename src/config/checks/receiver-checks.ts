// Checks that a notification receiver has the keys of its type, and no others.

import { valueOf } from '../../platform/values/reading.js';
import { url } from '../../platform/values/word.js';
import { valueAt, type Path } from '../file/path.js';
import type { Issue } from '../file/problem.js';
import { RECEIVER_TYPES, receiverUrl, rulesOf } from '../file/receiver-types.js';

export function receiverIssues(data: unknown, receiver: Path): Issue[] {
  const valueFor = (key: string): unknown => valueAt(data, [...receiver, key]);
  const [type, rules] = [String(valueFor('type')), rulesOf(valueFor('type'))];
  if (rules === undefined) return [];
  const issue = (key: string, problem: string, hint: string): Issue => ({ path: [...receiver, key], problem, hint });
  const missing = rules.required.filter((key) => [valueFor(key) ?? []].flat().length === 0);
  const foreign = [...new Set(RECEIVER_TYPES.flatMap(keysOf))].filter(
    (key) => valueFor(key) !== undefined && !keysOf(type).includes(key),
  );
  const expected = url(...rules.schemes);
  const hasOtherScheme =
    rules.schemes.length > 0 &&
    valueOf(receiverUrl, valueFor('url')) !== null &&
    valueOf(expected, valueFor('url')) === null;
  return [
    ...missing.map((key) => issue(key, 'is missing', `the type ${type} requires it`)),
    ...foreign.map((key) => issue(key, `does not apply to the type ${type}`, 'remove it')),
    ...(hasOtherScheme ? [issue('url', `does not match the type ${type}`, expected.form)] : []),
  ];
}

function keysOf(type: string): readonly string[] {
  const { shared = [], own = [] } = rulesOf(type) ?? {};
  return [...shared, ...own];
}
