// Reports a local server whose issued certificate should have been renewed. The server itself is asked, because it may
// have failed to read a renewed file.

import type { ServerId } from '../../../sentinel/index.js';
import type { HostFinding } from '../../api/config.js';
import type { GroupConfig } from '../../config/config.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Resolver } from '../../platform/endpoint/resolver.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import type { TrackedFile } from './host-file.js';

export interface CertificateWatchOptions {
  readonly file: Pick<TrackedFile, 'loaded'>;
  readonly resolver: Resolver;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly onChange: () => void;
}

const INTERVAL_MS = 60_000;
/** Root renews a certificate when 120 days are left, and tries every day. */
const OVERDUE_MS = 110 * 86_400_000;

export class CertificateWatch {
  readonly #options: CertificateWatchOptions;
  /** By group. A server that does not respond keeps its last value. */
  #endsUnixMs = new Map<string, number>();
  #cancel: Cancel = () => undefined;
  #isClosed = false;

  constructor(options: CertificateWatchOptions) {
    this.#options = options;
  }

  findings(): readonly HostFinding[] {
    return [...this.#endsUnixMs]
      .filter(([, endUnixMs]) => endUnixMs - this.#options.nowUnixMs() < OVERDUE_MS)
      .map(([group, endUnixMs]) => ({
        kind: 'certificate-expiring',
        text: `the certificate of ${group} has not been renewed, and is valid only until ${isoTime(endUnixMs)}. For the cause, see journalctl -u quorate-certificate. Then run as root: ts rotate certificate --force`,
      }));
  }

  /** Asks the servers now, and from then on regularly. */
  check(): void {
    const { file, timers } = this.#options;
    const { address, groups } = file.loaded.config;
    const local = groups.flatMap((group) => {
      const server = group.servers.find((each) => splitAddress(each).host === address);
      return group.tls?.managedCaFile === undefined || server === undefined ? [] : { group, server };
    });
    this.#cancel();
    if (local.length === 0) this.#endsUnixMs.clear();
    if (local.length === 0 || this.#isClosed) return;
    this.#cancel = timers.after(INTERVAL_MS, () => this.check());
    void this.#read(local);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  async #read(local: readonly { readonly group: GroupConfig; readonly server: ServerId }[]): Promise<void> {
    const { createSurvey } = await import('../../host/preflight/survey.js');
    const survey = createSurvey(this.#options);
    const ends = new Map<string, number>();
    for (const { group, server } of local) {
      const endUnixMs = (await survey.certificateEndMs(server, group)) ?? this.#endsUnixMs.get(group.name);
      if (endUnixMs !== undefined) ends.set(group.name, endUnixMs);
    }
    this.#endsUnixMs = ends;
    if (!this.#isClosed) this.#options.onChange();
  }
}
