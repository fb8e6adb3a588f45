import { certificateWarnings, hasExpired } from '../../config/checks/certificate-checks.js';
import type { MonitorConfig } from '../../config/config.js';
import { driftIssues, type Records } from '../../config/drift.js';
import { pathText } from '../../config/file/path.js';
import { warningsAbout } from '../../config/warnings.js';
import type { HostView } from '../../host/preflight/host-view.js';
import { findingsOf } from '../../host/preflight/preflight.js';

/** A problem of a monitor's host or configuration, and what to do. */
export interface FindingDocument {
  readonly text: string;
  /** Empty when the text says it already. */
  readonly hint: string;
  /** Whether something does not work because of it; otherwise it is only a probable mistake. */
  readonly is_obstacle: boolean;
}

export interface HostFindingsOptions {
  readonly config: MonitorConfig;
  readonly host: HostView;
  /** The present members of the groups. */
  readonly records: Records;
  /** The certificate in use as PEM text; null without TLS. */
  readonly certificate: string | null;
  readonly nowUnixMs: number;
}

/** What `ts check config` would find on this host, for the configuration with which the monitor runs. */
export async function hostFindings(options: HostFindingsOptions): Promise<readonly FindingDocument[]> {
  const { config, host, records, certificate, nowUnixMs } = options;
  const drift = driftIssues(config, records).map((issue) => ({ ...issue, isObstacle: false }));
  const placed = [...drift, ...(await findingsOf({ config, host }))];
  return [
    ...warningsAbout(config).map((text) => ({ text, hint: '', is_obstacle: false })),
    ...(certificate === null ? [] : certificateFindings(certificate, nowUnixMs)),
    ...placed.map(({ path, problem, hint, isObstacle }) => ({
      text: `${pathText(path)}: ${problem}`,
      hint,
      is_obstacle: isObstacle,
    })),
  ];
}

function certificateFindings(certificate: string, nowUnixMs: number): readonly FindingDocument[] {
  const is_obstacle = hasExpired(certificate, nowUnixMs);
  return certificateWarnings(certificate, nowUnixMs).map((text) => ({ text, hint: '', is_obstacle }));
}
