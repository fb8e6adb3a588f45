// Defines configuration keys. One definition yields both the schema and the entry in the reference documentation.

import * as z from 'zod/mini';
import type { Kind } from './reading.js';

export interface KeyDoc {
  readonly form: string;
  /** A literal or a description; null for a required key. */
  readonly default: string | null;
  readonly text: string;
}

/** Populated while the schemas are built, and read-only afterwards. */
export const keyDocs = z.registry<KeyDoc>();

/** `found` describes how the value is detected if the file omits it. */
export function required<T>(kind: Kind<T>, text: string, found: string | null = null) {
  return leaf(kind).register(keyDocs, { form: kind.form, default: found, text });
}

/** `fallback` describes the behaviour when the key is absent. */
export function optional<T>(kind: Kind<T>, fallback: string, text: string) {
  return z.optional(leaf(kind)).register(keyDocs, { form: kind.form, default: fallback, text });
}

/** `fallback` uses the syntax of the configuration file. */
export function withDefault<T>(kind: Kind<T>, fallback: string | number | boolean, text: string) {
  return z.prefault(leaf(kind), fallback).register(keyDocs, { form: kind.form, default: `\`${fallback}\``, text });
}

export function requiredList<T>(kind: Kind<T>, text: string, max = MAX_LIST_LENGTH) {
  const items = z.array(leaf(kind)).check(z.minLength(1), z.maxLength(max));
  return items.register(keyDocs, { form: `list of: ${kind.form}`, default: null, text });
}

export function optionalList<T>(kind: Kind<T>, text: string, max = MAX_LIST_LENGTH) {
  const items = z.array(leaf(kind)).check(z.maxLength(max));
  return z.prefault(items, []).register(keyDocs, { form: `list of: ${kind.form}`, default: '`[]`', text });
}

const MAX_LIST_LENGTH = 1000;

function leaf<T>(kind: Kind<T>) {
  return z.pipe(
    z.unknown(),
    z.transform((input, context): T => {
      const reading =
        input === undefined || input === null
          ? { problem: input === null ? 'has no value' : 'is missing', hint: `add ${kind.form.replaceAll('\\', '')}` }
          : kind.read(input);
      if ('value' in reading) return reading.value;
      context.issues.push({ code: 'custom', input, message: reading.problem, params: { hint: reading.hint } });
      return z.NEVER;
    }),
  );
}
