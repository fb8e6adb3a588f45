// Requests from the page to the monitor's HTTP API, including signed changes.

import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js';
import type { ErrorDocument } from '../../../api/error.js';
import type { DoneDocument, NonceDocument } from '../../../api/change.js';
import {
  authorization,
  AUTHORIZATION_QUERY,
  parseKey,
  pkcs8Of,
  signedText,
  USER_HEADER,
  type SignedRequest,
} from '../../../api/signed-request.js';
import type { Action } from './actions.js';

export type Outcome<T> =
  | { readonly isDone: true; readonly document: T }
  /** `code` is null if the monitor did not respond. With `yes` in its body, the request confirms what `text` lists. */
  | { readonly isDone: false; readonly code: string | null; readonly text: string; readonly yes?: string };

/** Kept only in the page's memory. */
export interface Login {
  /** Recorded in the audit log. */
  readonly user: string;
  /** An access key, or a line from `secret_file`; empty if the monitors have no secret. Never transmitted. */
  readonly secret: string;
}

/** Longer than any change takes. */
const TIMEOUT_MS = 60_000;

/** Never rejects. */
async function fetchDocument<T extends object>(path: string, request: RequestInit = {}): Promise<Outcome<T>> {
  try {
    const response = await fetch(path, { ...request, signal: AbortSignal.timeout(TIMEOUT_MS) });
    const document = parseDocument<T | ErrorDocument>(await response.text());
    if (!('error' in document)) return { isDone: true, document };
    const { code, message, hint } = document.error;
    if (code === 'E_UNCONFIRMED') return { isDone: false, code, text: message, yes: digestOf(message) };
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

/** Never rejects. */
export function readDocument<T extends object>(path: string, login: Login | null): Promise<Outcome<T>> {
  return send({ method: 'GET', path, body: null }, login);
}

/** Never rejects. */
export function sendChange({ method, path, body }: Action, login: Login): Promise<Outcome<DoneDocument>> {
  return send({ method, path, body: JSON.stringify(body) }, login);
}

/** The URL of an event stream, valid for one connection. Never rejects. */
export async function streamUrl(path: string, login: Login | null): Promise<string> {
  if (login === null || login.secret === '') return path;
  const signed = await sign({ method: 'GET', path, body: null }, login);
  return signed.isDone ? `${path}?${AUTHORIZATION_QUERY}=${encodeURIComponent(signed.document)}` : path;
}

interface Call {
  readonly method: string;
  readonly path: string;
  readonly body: string | null;
}

async function send<T extends object>(call: Call, login: Login | null): Promise<Outcome<T>> {
  const { method, path, body } = call;
  const headers = new Headers(body === null ? {} : { 'Content-Type': 'application/json' });
  if (login?.secret === '') headers.set(USER_HEADER, nameOf(login));
  else if (login !== null) {
    const signed = await sign(call, login);
    if (!signed.isDone) return signed;
    headers.set('Authorization', signed.document);
  }
  return fetchDocument<T>(path, { method, body, headers });
}

/** Encoded for use in a header. */
function nameOf({ user }: Login): string {
  return encodeURIComponent(user).slice(0, 128);
}

/** The `Authorization` header, as `ts` computes it. Never rejects. */
async function sign({ method, path, body }: Call, login: Login): Promise<Outcome<string>> {
  const outcome = await fetchDocument<NonceDocument>('/api/v1/nonce');
  if (!outcome.isDone) return outcome;
  const { nonce } = outcome.document;
  const digest = digestOf(body ?? '');
  const request = { method, path, monitor: document.body.dataset['monitor'] ?? '', nonce, user: nameOf(login), digest };
  try {
    return { isDone: true, document: await headerOf(request, login.secret) };
  } catch {
    return {
      isDone: false,
      code: 'E_UNAUTHORIZED',
      text: 'this browser cannot sign with Ed25519. Update it, or use ts.',
    };
  }
}

function digestOf(text: string): string {
  return bytesToHex(sha256(utf8ToBytes(text)));
}

async function headerOf(unnamed: SignedRequest, secret: string): Promise<string> {
  const key = parseKey(secret);
  const request = { ...unnamed, key: key?.name };
  const text = new TextEncoder().encode(signedText(request));
  if (key === null) return authorization(request, [bytesToHex(hmac(sha256, utf8ToBytes(secret), text))]);
  const pkcs8 = Uint8Array.from(hexToBytes(pkcs8Of(key)));
  const imported = await crypto.subtle.importKey('pkcs8', pkcs8, 'Ed25519', false, ['sign']);
  return authorization(request, [bytesToHex(new Uint8Array(await crypto.subtle.sign('Ed25519', imported, text)))]);
}
