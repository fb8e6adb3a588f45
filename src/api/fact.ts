// Statuses, notes and causes of the core in their public form: a kind, a message and snake_case fields.

import * as z from 'zod/mini';
import type { Infer } from './schema.js';

export const factDocumentSchema = factSchemaWith({});
export type FactDocument = Infer<typeof factDocumentSchema>;

/** A fact with additional fields that are common to all its kinds. */
export function factSchemaWith<Shape extends z.core.$ZodShape>(shape: Shape) {
  return z.lazy(() =>
    z.looseObject({
      /** For programs, in kebab case, such as `monitor-absent`. It determines the other fields. */
      kind: z.string(),
      /** For display: this is what `ts` prints. The wording may change. */
      text: z.string(),
      ...shape,
    }),
  );
}

export function factDocument(fact: { readonly kind: string }, text: string): FactDocument {
  return { kind: split(fact.kind, '-'), text, ...publicFields(fact) };
}

/** Converts the core's camel case recursively: field names to snake case, and kinds to kebab case. */
export function publicFields(fields: object): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]: [string, unknown]) => [
      split(name, '_'),
      name === 'kind' && typeof value === 'string' ? split(value, '-') : publicValue(value),
    ]),
  );
}

function publicValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(publicValue);
  return typeof value === 'object' && value !== null ? publicFields(value) : value;
}

function split(name: string, mark: '-' | '_'): string {
  return name.replace(/[A-Z]/g, (letter) => mark + letter.toLowerCase());
}
