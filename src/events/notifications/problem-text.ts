const MAX_CHARACTERS = 200;

/** Why a channel failed, for people. Clients of Node often have the reason in the cause, or in one of several errors. */
export function problemText(error: unknown): string {
  if (!(error instanceof Error)) return String(error).slice(0, MAX_CHARACTERS);
  const inner: unknown = error instanceof AggregateError ? error.errors[0] : error.cause;
  return inner instanceof Error ? problemText(inner) : error.message.slice(0, MAX_CHARACTERS);
}
