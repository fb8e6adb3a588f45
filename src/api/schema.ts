// Building blocks for the schemas of JSON documents. A schema defines a document once: the monitor builds values of the
// inferred type, `ts` validates responses against it, and `npm run docs` turns the doc comments of its fields into the
// tables of docs/reference/http.md. Those comments are Markdown, with links relative to that page.

import * as z from 'zod/mini';

// Constructing a schema costs more than validating with it, so the common field types are shared.
export const string = z.string();
export const number = z.number();
export const boolean = z.boolean();
export const stringOrNull = orNull(string);
export const numberOrNull = orNull(number);

/** An object schema that ignores unknown fields. It is built on first use, so a command pays only for what it reads. */
export function documentSchema<Shape extends z.core.$ZodShape>(shape: () => Shape) {
  return z.lazy(() => z.object(shape()));
}

/** A nullable field. A monitor of another version may omit it, which also reads as null. */
export function orNull<Schema extends z.ZodMiniType>(schema: Schema) {
  return z.prefault(z.nullable(schema), null);
}

/** The deeply read-only type of a document. */
export type Infer<Schema> = Immutable<z.output<Schema>>;

type Immutable<T> = T extends object ? { readonly [Key in keyof T]: Immutable<T[Key]> } : T;
