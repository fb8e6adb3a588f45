import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { DoneDocument, NonceDocument } from '../../../../api/change.js';
import { authorization, signedText, USER_HEADER } from '../../../../api/signed-request.js';
import { askMonitor, type Answer } from '../pieces/ask-monitor.js';
import type { Act } from './acts.js';

/** Who acts. It is kept only in the memory of the page. */
export interface Login {
  /** For the log of the monitor. */
  readonly user: string;
  /** A line of `secret_file`; empty where the monitors have no secret. It is never sent. */
  readonly secret: string;
}

/** Asks for the change, signed as `ts` signs it. `monitor`: its own address and port. Never rejects. */
export async function sendChange(act: Act, login: Login, monitor: string): Promise<Answer<DoneDocument>> {
  const body = JSON.stringify(act.body);
  const headers = new Headers({ 'Content-Type': 'application/json' });
  if (login.secret === '') headers.set(USER_HEADER, nameOf(login));
  else {
    const answer = await askMonitor<NonceDocument>('/api/v1/nonce');
    if (!answer.isDone) return answer;
    const { nonce } = answer.document;
    headers.set('Authorization', sign({ act, body, login, monitor, nonce }));
  }
  return askMonitor<DoneDocument>(act.path, { method: act.method, body, headers });
}

/** In characters that are allowed in a header. */
function nameOf({ user }: Login): string {
  return encodeURIComponent(user).slice(0, 128);
}

interface Signed {
  readonly act: Act;
  readonly body: string;
  readonly login: Login;
  readonly monitor: string;
  readonly nonce: string;
}

function sign({ act: { method, path }, body, login, monitor, nonce }: Signed): string {
  const digest = bytesToHex(sha256(utf8ToBytes(body)));
  const request = { method, path, monitor, nonce, user: nameOf(login), digest };
  const signature = hmac(sha256, utf8ToBytes(login.secret), utf8ToBytes(signedText(request)));
  return authorization(request, [bytesToHex(signature)]);
}
