import { createHmac } from 'node:crypto';
import type { Transport } from './channel.js';

export interface WebhookOptions {
  readonly url: string;
  /** Signs each request, and is read for each one; null: no signature. */
  readonly secret: () => string | null;
  readonly nowUnixMs: () => number;
}

/** How long the receiver may take to answer, in ms. */
const TIMEOUT_MS = 10_000;

/** Sends each event as a POST request. Any answer of 2xx means that it has arrived. */
export function createWebhook({ url, secret, nowUnixMs }: WebhookOptions): Transport {
  return {
    // The rest of the URL is often secret.
    name: `webhook ${new URL(url).host}`,
    isLocal: false,
    collectMs: 0,
    maxBatchSize: 1,
    send: async ([event]) => {
      const body = JSON.stringify(event);
      const key = secret();
      const headers = {
        'Content-Type': 'application/json',
        ...(key === null ? {} : { 'Quorate-Signature': signatureOf(body, key, nowUnixMs()) }),
      };
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      // A redirected POST would arrive as a GET, without the event.
      const response = await fetch(url, { method: 'POST', headers, body, redirect: 'manual', signal });
      await response.body?.cancel();
      if (!response.ok) throw new Error(`the receiver returned HTTP ${response.status}`);
    },
  };
}

/** `t=SECONDS,v1=HEX`: an HMAC-SHA256 over the time, a dot and the body, so that an old request cannot be repeated. */
function signatureOf(body: string, secret: string, nowUnixMs: number): string {
  const seconds = Math.floor(nowUnixMs / 1000);
  return `t=${seconds},v1=${createHmac('sha256', secret).update(`${seconds}.${body}`).digest('hex')}`;
}
