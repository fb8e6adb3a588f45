import { printable } from '../../platform/values/printable.js';

/** All about one thing: a name and a value on each line, with the values aligned. */
export function renderFields(fields: readonly (readonly [name: string, value: string])[]): string {
  const width = Math.max(...fields.map(([name]) => name.length)) + 3;
  return fields.map(([name, value]) => `${`${name}:`.padEnd(width)}${printable(value)}\n`).join('');
}
