// Sends batches of events as plain-text email.

import { targetOf, type Batch, type Transport } from './channel.js';

export interface MailOptions {
  /** `smtp://` uses opportunistic STARTTLS, and `smtps://` implicit TLS. */
  readonly url: string;
  readonly password: string | null;
  readonly from: string;
  readonly to: readonly string[];
}

/** Long enough for the events of a failover to share one email. */
const COLLECT_MS = 10_000;
/** Further events are counted but not listed. */
const MAX_LINES = 200;
/** Applies to each SMTP step. */
const TIMEOUT_MS = 15_000;

export function createMail({ url, password, from, to }: MailOptions): Transport {
  const isSecure = url.startsWith('smtps:');
  const { host, port, user } = targetOf(url, isSecure ? 465 : 25);
  return {
    isLocal: false,
    collectMs: COLLECT_MS,
    maxBatchSize: Number.POSITIVE_INFINITY,
    send: async (events) => {
      // Loaded lazily: most monitors never need it.
      const { createTransport } = await import('nodemailer');
      const transport = createTransport({
        host,
        port,
        secure: isSecure,
        // An attacker who can forge a certificate can also strip STARTTLS, and many mail servers use self-signed
        // certificates.
        tls: { rejectUnauthorized: isSecure },
        ...(user === null ? {} : { auth: { user, pass: password ?? '' } }),
        connectionTimeout: TIMEOUT_MS,
        greetingTimeout: TIMEOUT_MS,
        socketTimeout: TIMEOUT_MS,
      });
      await transport.sendMail({ from, to: [...to], subject: subjectOf(events), text: textOf(events) });
    },
  };
}

/** The most important event, and how many others there are. */
function subjectOf(events: Batch): string {
  const { group, text } = events.findLast(({ event }) => event === 'master-changed') ?? events[0];
  const others = events.length > 1 ? ` (and ${events.length - 1} more)` : '';
  return `[${group}] ${text}${others}`;
}

function textOf(events: Batch): string {
  const lines = events.slice(-MAX_LINES).map(({ at, text }) => `${at}  ${text}`);
  const left = events.length - lines.length;
  const more = left > 0 ? [`${left} earlier events are not listed here.`] : [];
  return [...more, ...lines, '', 'For earlier events, run: ts history', ''].join('\n');
}
