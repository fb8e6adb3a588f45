// Requests from the page to the monitor's HTTP API, including signed changes.

import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { ErrorDocument } from '../../../api/error.js';
import type { DoneDocument, NonceDocument } from '../../../api/change.js';
import { authorization, signedText, USER_HEADER } from '../../../api/signed-request.js';
import type { Action } from './actions.js';

export type Outcome<T> =
  | { readonly isDone: true; readonly document: T }
  /** `code` is null if the monitor did not respond. */
  | { readonly isDone: false; readonly code: string | null; readonly text: string };

/** Kept only in the page's memory. */
export interface Login {
  /** Recorded in the audit log. */
  readonly user: string;
  /** A line from `secret_file`; empty if the monitors have no secret. Never transmitted. */
  readonly secret: string;
}

/** Longer than any change takes. */
const TIMEOUT_MS = 60_000;

/** Never rejects. */
export async function fetchDocument<T extends object>(path: string, request: RequestInit = {}): Promise<Outcome<T>> {
  try {
    const response = await fetch(path, { ...request, signal: AbortSignal.timeout(TIMEOUT_MS) });
    const document = parseDocument<T | ErrorDocument>(await response.text());
    if (!('error' in document)) return { isDone: true, document };
    const { code, message, hint } = document.error;
    return { isDone: false, code, text: `${message}. ${hint}` };
  } catch {
    return { isDone: false, code: null, text: 'the monitor did not respond' };
  }
}

/** Not validated: the page is served by the same version of the monitor that sends the document. */
export function parseDocument<T>(text: string): T {
  const document: unknown = JSON.parse(text);
  return document as T;
}

/** Signs the request as `ts` does. `monitor` is the monitor's own `host:port`. Never rejects. */
export async function sendChange(action: Action, login: Login, monitor: string): Promise<Outcome<DoneDocument>> {
  const body = JSON.stringify(action.body);
  const headers = new Headers({ 'Content-Type': 'application/json' });
  if (login.secret === '') headers.set(USER_HEADER, nameOf(login));
  else {
    const outcome = await fetchDocument<NonceDocument>('/api/v1/nonce');
    if (!outcome.isDone) return outcome;
    const { nonce } = outcome.document;
    headers.set('Authorization', sign({ action, body, login, monitor, nonce }));
  }
  return fetchDocument<DoneDocument>(action.path, { method: action.method, body, headers });
}

/** Encoded for use in a header. */
function nameOf({ user }: Login): string {
  return encodeURIComponent(user).slice(0, 128);
}

interface Signed {
  readonly action: Action;
  readonly body: string;
  readonly login: Login;
  readonly monitor: string;
  readonly nonce: string;
}

function sign({ action: { method, path }, body, login, monitor, nonce }: Signed): string {
  const digest = bytesToHex(sha256(utf8ToBytes(body)));
  const request = { method, path, monitor, nonce, user: nameOf(login), digest };
  const signature = hmac(sha256, utf8ToBytes(login.secret), utf8ToBytes(signedText(request)));
  return authorization(request, [bytesToHex(signature)]);
}
