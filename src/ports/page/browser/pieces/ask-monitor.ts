import type { ErrorDocument } from '../../../../api/error.js';
import { readDocument } from './read-document.js';

/** What a monitor has answered, or why there is no answer. */
export type Answer<T> =
  | { readonly isDone: true; readonly document: T }
  /** `code`: null if the monitor has not answered. */
  | { readonly isDone: false; readonly code: string | null; readonly text: string };

/** Longer than any change takes. */
const TIMEOUT_MS = 60_000;

/** Sends one request. Never rejects. */
export async function askMonitor<T extends object>(path: string, request: RequestInit = {}): Promise<Answer<T>> {
  try {
    const response = await fetch(path, { ...request, signal: AbortSignal.timeout(TIMEOUT_MS) });
    const document = readDocument<T | ErrorDocument>(await response.text());
    if (!('error' in document)) return { isDone: true, document };
    const { code, message, hint } = document.error;
    return { isDone: false, code, text: `${message}. ${hint}` };
  } catch {
    return { isDone: false, code: null, text: 'the monitor has not answered' };
  }
}
