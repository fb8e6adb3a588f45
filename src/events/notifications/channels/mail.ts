import { targetOf, type Batch, type Transport } from './channel.js';

export interface MailOptions {
  /** `smtp://` encrypts if the server can do it (STARTTLS), `smtps://` always. */
  readonly url: string;
  /** Read for each mail. */
  readonly password: () => string | null;
  readonly from: string;
  readonly to: readonly string[];
}

/** Events of this time come in one mail, in ms: a failover has several. */
const COLLECT_MS = 10_000;
/** More events of one mail are only counted. */
const MAX_LINES = 200;
/** How long the mail server may take for each step, in ms. */
const TIMEOUT_MS = 15_000;

/** Sends events as plain text. In a flood there is one mail for many events. */
export function createMail({ url, password, from, to }: MailOptions): Transport {
  const isSecure = url.startsWith('smtps:');
  const { host, port, user } = targetOf(url, isSecure ? 465 : 25);
  return {
    name: `mail ${to.join(', ')}`,
    isLocal: false,
    collectMs: COLLECT_MS,
    maxBatchSize: Number.POSITIVE_INFINITY,
    send: async (events) => {
      // Loaded when the first mail is sent: most monitors never need it.
      const { createTransport } = await import('nodemailer');
      const transport = createTransport({
        host,
        port,
        secure: isSecure,
        // An attacker who can fake the certificate can also suppress STARTTLS. And many mail servers have a self-signed
        // certificate.
        tls: { rejectUnauthorized: isSecure },
        ...(user === null ? {} : { auth: { user, pass: password() ?? '' } }),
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
