// The interface of a configuration value type, which parses input or explains how to correct it.

export type Reading<T> = { readonly value: T } | Refusal;

export interface Refusal {
  /** Does not include the offending value. */
  readonly problem: string;
  readonly hint: string;
}

export interface Kind<T> {
  /** Describes the syntax in the reference documentation. */
  readonly form: string;
  read(input: unknown): Reading<T>;
}

/** Returns null for invalid input, discarding the explanation. */
export function valueOf<T>(kind: Kind<T>, input: unknown): T | null {
  const reading = kind.read(input);
  return 'value' in reading ? reading.value : null;
}
