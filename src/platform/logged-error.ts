/** What the log shows of an error. */
export interface LoggedError {
  readonly type: string;
  readonly message: string;
  readonly stack?: string;
  /** The code of an AppError or of an error of the operating system. */
  readonly code?: string;
  readonly cause?: LoggedError;
}

/**
 * Every error goes into the log through this function. Client libraries attach the failed command to their errors, with
 * its arguments: for AUTH, the password. So only the fields named here are shown.
 */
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

/** An error may be its own cause. */
const MAX_CAUSES = 5;

/** Redis repeats the arguments of a command that it does not know, AUTH under another name for example. */
export function withoutArguments(text: string): string {
  return text.replaceAll(/, with args beginning with: .*/g, '');
}
