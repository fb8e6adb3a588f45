// Sends each event as an HTTP POST request. Any 2xx response counts as delivery.

import { createHmac } from 'node:crypto';
import type { Transport } from './channel.js';

export interface WebhookOptions {
  readonly url: string;
  /** Null disables signing. */
  readonly secret: string | null;
  readonly nowUnixMs: () => number;
}

const TIMEOUT_MS = 10_000;

export function createWebhook({ url, secret, nowUnixMs }: WebhookOptions): Transport {
  return {
    isLocal: false,
    collectMs: 0,
    maxBatchSize: 1,
    send: async ([event]) => {
      const body = JSON.stringify(event);
      const headers = {
        'Content-Type': 'application/json',
        ...(secret === null ? {} : { 'Quorate-Signature': signatureOf(body, secret, nowUnixMs()) }),
      };
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      // A redirected POST would arrive as a GET, without the event.
      const response = await fetch(url, { method: 'POST', headers, body, redirect: 'manual', signal });
      await response.body?.cancel();
      if (!response.ok) throw new Error(`the receiver returned HTTP ${response.status}`);
    },
  };
}

/** `t=SECONDS,v1=HEX`. The HMAC-SHA256 covers `SECONDS.BODY`, so that receivers can reject replays. */
function signatureOf(body: string, secret: string, nowUnixMs: number): string {
  const seconds = Math.floor(nowUnixMs / 1000);
  return `t=${seconds},v1=${createHmac('sha256', secret).update(`${seconds}.${body}`).digest('hex')}`;
}
