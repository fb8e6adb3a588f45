import type { ServerDocument } from '../../../../api/server.js';

/** How serious something is. Each tone has a colour and a sign; a word always stands beside them. */
export type Tone = 'good' | 'warning' | 'bad';

/** The sign has another shape for each tone, for readers who do not see the colours. */
export const SIGNS: Readonly<Record<Tone, string>> = { good: '✓', warning: '!', bad: '✕' };

/** These kinds of a status mean that clients cannot use the server, or that somebody must act. */
const BAD: ReadonlySet<string> = new Set([
  'down',
  'faulty',
  'writes-refused',
  'no-quorum',
  'claims-master',
  'not-master',
  'failed',
  'takeover',
  'diverged-writes-not-saved',
]);

/** The tone of the status of a server. */
export function toneOfServer({ is_ok, status }: Pick<ServerDocument, 'is_ok' | 'status'>): Tone {
  if (is_ok) return 'good';
  return BAD.has(status.kind) ? 'bad' : 'warning';
}
