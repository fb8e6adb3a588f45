// What the hosts tell each other about the cluster configuration: which revision each one runs, what it needs from its
// operator, and whether it could run a proposed document.

import * as z from 'zod/mini';
import type { MonitorId } from '../../../sentinel/index.js';
import { HOST_FINDING_KINDS } from '../../api/config.js';
import { contentSchema, type Content } from '../../config/cluster/revision.js';
import type { Caller, PeerChannel, Reports } from '../../net/peers/channel.js';
import { countSchema, textSchema } from '../../platform/values/schemas.js';

const MAX_ITEMS = 50;
const MAX_TEXT_LENGTH = 2000;
const MAX_ADMISSION_LENGTH = 65_536;

const findingSchema = z.object({ kind: z.enum(HOST_FINDING_KINDS), text: textSchema });
const reportSchema = z.object({
  revision: countSchema,
  findings: z.readonly(z.array(findingSchema).check(z.maxLength(MAX_ITEMS))),
  /** Its `monitor.admission`, which only root can verify. */
  admission: z.optional(z.string().check(z.maxLength(MAX_ADMISSION_LENGTH))),
});
type HostReport = z.output<typeof reportSchema>;

const CHECK = {
  name: 'check-configuration',
  request: contentSchema,
  reply: z.array(textSchema).check(z.maxLength(MAX_ITEMS)),
  timeoutMs: 3000,
};

export class HostReports {
  readonly latest: Pick<Reports<HostReport>, 'of' | 'listen'>;
  /** Why a host could not run the document. */
  readonly check: Caller<Content, readonly string[]>;
  readonly #reports: Reports<HostReport>;

  constructor(channel: PeerChannel, problemsWith: (content: Content) => readonly string[]) {
    this.latest = this.#reports = channel.reports('cluster', reportSchema);
    this.check = channel.serve<Content, readonly string[]>(CHECK, (content) =>
      problemsWith(content).slice(0, MAX_ITEMS).map(shortened),
    );
  }

  /** Sets this host's report. Returns whether it has changed. */
  publish({ findings, ...rest }: HostReport): boolean {
    const bounded = findings.slice(0, MAX_ITEMS).map(({ kind, text }) => ({ kind, text: shortened(text) }));
    return this.#reports.publish({ ...rest, findings: bounded });
  }

  /** The revision that the host last reported; null if none. */
  revisionOf(host: MonitorId): number | null {
    return this.#reports.of(host)?.revision ?? null;
  }
}

function shortened(text: string): string {
  return text.slice(0, MAX_TEXT_LENGTH);
}
