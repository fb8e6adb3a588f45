// Assertions, which stay on in production.

/** Indicates a bug. The process must exit. */
export class InvariantError extends Error {
  constructor(rule: string) {
    super(`invariant violated: ${rule}`);
    this.name = 'InvariantError';
  }
}

export function invariant(condition: boolean, rule: string): asserts condition {
  if (!condition) throw new InvariantError(rule);
}
