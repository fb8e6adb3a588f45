// Serializes errors for the log without leaking secrets. Client libraries attach the failed command to their errors,
// which for AUTH includes the password, so only an allowlist of fields is logged.

export interface LoggedError {
  readonly type: string;
  readonly message: string;
  readonly stack?: string;
  readonly code?: string;
  readonly cause?: LoggedError;
}

export function loggedError(error: unknown, depth = 1): LoggedError {
  if (!(error instanceof Error)) return { type: typeof error, message: withoutArguments(String(error)) };
  const { name, message, stack, cause } = error;
  return {
    type: name,
    message: withoutArguments(message),
    ...(stack === undefined ? {} : { stack: withoutArguments(stack) }),
    ...('code' in error && typeof error.code === 'string' ? { code: error.code } : {}),
    ...(cause === undefined || depth === MAX_CAUSES ? {} : { cause: loggedError(cause, depth + 1) }),
  };
}

/** Cause chains can be cyclic. */
const MAX_CAUSES = 5;

/** Redis echoes the arguments of an unknown command, such as a renamed AUTH. */
export function withoutArguments(text: string): string {
  return text.replaceAll(/, with args beginning with: .*/g, '');
}
