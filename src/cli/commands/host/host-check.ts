import { readFileSync } from 'node:fs';
import type { MonitorConfig } from '../../../config/config.js';
import type { Io } from '../../terminal/io.js';

/** The result of checking a host for its configuration. */
export interface HostCheck {
  /** One line each: `problem: ` or `warning: `, the place in the file, what is wrong, what to do. Or `change: `. */
  readonly lines: readonly string[];
  /** How many lines name a problem that keeps this host from doing what the configuration says. */
  readonly obstacles: number;
  /** Virtual addresses that may come to this host. */
  readonly addresses: number;
}

/** Checks this host, if the configuration is for it; null when it is for another one. */
export async function checkHost(io: Io, config: MonitorConfig, file: string): Promise<HostCheck | null> {
  const host = io.host ?? (await systemHost(io));
  if (!host.isOwnAddress(config.address)) return null;
  const { findingsOf, groupsHere } = await import('../../../host/preflight/preflight.js');
  const groups = groupsHere({ config, host });
  const findings = await findingsOf({ config, host });
  const { describeIssue } = await import('../../../config/file/problem.js');
  const { parseSource } = await import('../../../config/file/source.js');
  const source = parseSource(findings.length === 0 ? '' : readFileSync(file, 'utf8'));
  return {
    lines: findings.map((finding) => {
      if (finding.isPlanned === true)
        return `change: this server ${[finding.problem, finding.hint].filter((part) => part !== '').join('; ')}`;
      const { line, column, text } = describeIssue(finding, source);
      return `${finding.isObstacle ? 'problem' : 'warning'}: ${file}:${line}:${column}  ${text}`;
    }),
    obstacles: findings.filter(({ isObstacle }) => isObstacle).length,
    addresses: groups.reduce((sum, { group }) => sum + group.virtualAddresses.length, 0),
  };
}

async function systemHost(io: Io) {
  const { createSystemHost } = await import('../../../host/preflight/system-host.js');
  const { findKeepalived } = await import('../../../host/virtual-address/keepalived/find-keepalived.js');
  const { systemTimers } = await import('../../../platform/timers.js');
  return createSystemHost({
    timers: io.timers ?? systemTimers,
    searchPath: io.env['PATH'],
    findKeepalived: () => (io.keepalived === undefined ? findKeepalived() : io.keepalived),
  });
}
