// Finds out when the certificates of a group expire, for `ts check cluster` and for the metrics.

import { hostOf } from '../../../sentinel/index.js';
import { lastEndMs } from '../../config/checks/certificate-checks.js';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import { mapInParallel } from '../../platform/parallel.js';
import type { Timers } from '../../platform/timers.js';
import type { Survey } from './survey.js';

export interface CertificateEnd {
  /** A file of this host, or the chain that a server presents. */
  readonly kind: 'file' | 'server';
  /** The key that names the file, or the server's address. */
  readonly name: string;
  readonly endUnixMs: number;
}

/** The servers that are on this host, or on none with a monitor. */
export function surveyedServers({ servers }: GroupConfig, { peers }: MonitorConfig): GroupConfig['servers'] {
  return servers.filter((server) => !peers.some((peer) => hostOf(peer) === hostOf(server)));
}

/** Omits the servers that do not respond. Never rejects. */
export async function certificateEndsOf(
  group: GroupConfig,
  config: MonitorConfig,
  survey: Pick<Survey, 'certificateEndMs'>,
): Promise<readonly CertificateEnd[]> {
  const ofFiles = (['ca', 'cert'] as const).map((key) =>
    endOf('file', `tls.${key}_file`, lastEndMs(group.tls?.[key] ?? '')),
  );
  const ofServers = surveyedServers(group, config).map(async (server) =>
    endOf('server', server, await survey.certificateEndMs(server, group)),
  );
  return [...ofFiles, ...(await Promise.all(ofServers))].flat();
}

function endOf(kind: CertificateEnd['kind'], name: string, endUnixMs: number | null): readonly CertificateEnd[] {
  return endUnixMs === null ? [] : [{ kind, name, endUnixMs }];
}

interface CertificateEndsOptions {
  readonly config: () => MonitorConfig;
  /** The monitor's active certificate and its authority, as PEM; null without TLS. */
  readonly own: () => { readonly cert: string; readonly ca?: string | null | undefined } | null;
  readonly survey: Pick<Survey, 'certificateEndMs'>;
  readonly timers: Timers;
}

const MAX_AGE_MS = 60_000;
const PARALLEL_GROUPS = 4;

/** Answers from memory, and refreshes it in the background when asked, so that a hung server delays no scrape. */
export class CertificateEnds {
  readonly #options: CertificateEndsOptions;
  #byGroup = new Map<string, readonly CertificateEnd[]>();
  #refreshAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: CertificateEndsOptions) {
    this.#options = options;
  }

  ofMonitor(): readonly CertificateEnd[] {
    const own = this.#options.own();
    return (['ca', 'cert'] as const).flatMap((key) =>
      endOf('file', `monitor.tls.${key}_file`, lastEndMs(own?.[key] ?? '')),
    );
  }

  ofGroup(group: string): readonly CertificateEnd[] {
    if (this.#options.timers.nowMs() >= this.#refreshAtMs) void this.#refresh();
    return this.#byGroup.get(group) ?? [];
  }

  async #refresh(): Promise<void> {
    const { survey, timers } = this.#options;
    this.#refreshAtMs = Number.POSITIVE_INFINITY;
    const config = this.#options.config();
    const secure = config.groups.filter(({ tls }) => tls !== null);
    const read = async (group: GroupConfig) => [group.name, await certificateEndsOf(group, config, survey)] as const;
    this.#byGroup = new Map(await mapInParallel(secure, PARALLEL_GROUPS, read));
    this.#refreshAtMs = timers.nowMs() + MAX_AGE_MS;
  }
}
