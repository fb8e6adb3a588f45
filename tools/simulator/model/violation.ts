// The error that a checker throws when its rule is violated.

export class Violation extends Error {
  /** The name of the rule in docs/internals/simulator.md. */
  readonly rule: string;

  constructor(rule: string, text: string) {
    super(text);
    this.name = 'Violation';
    this.rule = rule;
  }
}
