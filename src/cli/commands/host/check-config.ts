// Validates a configuration file and runs the preflight checks on this host.

import { hostname } from 'node:os';
import { hasExpired } from '../../../config/checks/certificate-checks.js';
import type { MonitorConfig } from '../../../config/config.js';
import { readDrift } from '../../../config/cluster/drift.js';
import { NOT_STARTED_HINT } from '../../../config/load.js';
import { readConfig } from '../../../config/read.js';
import { AppError, EXIT, errorCode } from '../../../platform/errors.js';
import { countText } from '../../../platform/values/measure-text.js';
import type { Io } from '../../terminal/io.js';
import { printable } from '../../../platform/values/printable.js';
import { readFileSync } from 'node:fs';
import { renderJson } from '../../terminal/json-output.js';
import { withAddresses } from './with-addresses.js';
import { isOwnHost, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { isDirect, type Resolver } from '../../../platform/endpoint/resolver.js';

interface CheckOptions {
  readonly offline: boolean | undefined;
  readonly json: boolean | undefined;
}

/** Reads the file as the daemon would, but starts nothing. */
export async function checkConfig(io: Io, file: string, options: CheckOptions): Promise<number> {
  const config = readGiven(file);
  if (options.json !== true) return printFindings(io, config, file, options);
  const messages: string[] = [];
  const sink = { write: (line: string) => messages.push(line.trimEnd()) };
  const exitCode = await printFindings({ ...io, stdout: sink, stderr: sink }, config, file, options);
  io.stdout.write(renderJson({ file, monitor: config.monitor, is_ok: exitCode === EXIT.ok, messages }));
  return exitCode;
}

async function printFindings(io: Io, config: MonitorConfig, file: string, options: CheckOptions): Promise<number> {
  const { monitor, groups, warnings } = config;
  for (const warning of [...warnings, ...readDrift(config, file)]) io.stderr.write(`warning: ${printable(warning)}\n`);
  const names = groups.map(({ name, servers }) => `${name} (${countText(servers.length, 'server')})`);
  io.stdout.write(`${file} is valid: monitor ${monitor}, groups ${names.join(', ')}\n`);
  const exitCode = options.offline === true ? EXIT.ok : await printHostCheck(io, config, file);
  if (config.tls === null || !hasExpired(config.tls.cert, Date.now())) return exitCode;
  io.stderr.write('this monitor is not ready: its certificate has expired\n');
  return EXIT.degraded;
}

/** Replaces hints that refer to starting the daemon. */
function readGiven(file: string): MonitorConfig {
  try {
    return readConfig(file, { hostName: hostname() });
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    throw new AppError(error.code, error.message, { hint: hintFor(error), cause: error });
  }
}

function hintFor({ code, cause, hint }: AppError): string {
  const isForbidden = errorCode(cause) === 'EACCES';
  if (code === 'E_CONFIG_FILE') {
    return isForbidden
      ? 'Run this command as root.'
      : 'Specify the file, for example: ts check config /etc/quorate/quorate.yaml';
  }
  if (hint !== NOT_STARTED_HINT) return hint;
  return isForbidden
    ? 'Run this command as root: the configuration refers to a file that you cannot read. Fix any other errors.'
    : 'Fix these errors.';
}

/** Skips the checks if the configuration is for another host. */
async function printHostCheck(io: Io, config: MonitorConfig, file: string): Promise<number> {
  const check = await withAddresses(config, (resolver) => checkHost(io, config, file, resolver));
  if (check === null) {
    io.stderr.write(`note: ${config.address} is not an address of this host, so only the file was checked\n`);
    return EXIT.ok;
  }
  for (const line of check.lines) io.stderr.write(`${printable(line)}\n`);
  if (check.obstacles > 0) {
    io.stderr.write(`this host is not ready: ${countText(check.obstacles, 'problem')}\n`);
    return EXIT.degraded;
  }
  if (check.addresses > 0) {
    io.stdout.write(`this host is ready for ${countText(check.addresses, 'virtual address', 'virtual addresses')}\n`);
  }
  return EXIT.ok;
}

interface HostCheck {
  /** One per finding, prefixed with `problem:`, `warning:` or `change:`. */
  readonly lines: readonly string[];
  /** The number of problems that prevent this host from running the configuration. */
  readonly obstacles: number;
  /** The number of virtual addresses that this host may hold. */
  readonly addresses: number;
}

/** Returns null if the configuration is for another host. */
async function checkHost(io: Io, config: MonitorConfig, file: string, resolver: Resolver): Promise<HostCheck | null> {
  const host = io.host ?? (await systemHost(io, resolver));
  if (!(isDirect(config) ? host.isOwnAddress(config.address) : mayBeThisHost(resolver))) return null;
  const { findingsOf, localGroups } = await import('../../../host/preflight/preflight.js');
  const groups = localGroups({ config, host });
  const findings = await findingsOf({ config, host });
  const { describeIssue } = await import('../../../config/file/problem.js');
  const { parseSource } = await import('../../../config/file/source.js');
  const source = parseSource(findings.length === 0 ? '' : readFileSync(file, 'utf8'));
  return {
    lines: findings.map((finding) => {
      if (finding.isPlanned === true)
        return `change: this server ${[finding.problem, finding.hint].filter((part) => part !== '').join('; ')}`;
      const { line, column, text } = describeIssue(finding, source);
      return `${finding.isBlocking ? 'problem' : 'warning'}: ${file}:${line}:${column}  ${text}`;
    }),
    obstacles: findings.filter(({ isBlocking }) => isBlocking).length,
    addresses: groups.reduce((sum, { group }) => sum + group.virtualAddresses.length, 0),
  };
}

/** Behind NAT nothing shows which host an announced address belongs to, so `listen` counts as proof. */
function mayBeThisHost(resolver: Resolver): boolean {
  const { address, listen } = resolver.self;
  const [announced = address] = resolver.addressesOf(address);
  return listen !== null || [address, announced].some((host) => isOwnHost(host, hostname(), ownInterfaces()));
}

async function systemHost(io: Io, resolver: Resolver) {
  const { createSystemHost } = await import('../../../host/preflight/system-host.js');
  const { findKeepalived } = await import('../../../host/virtual-address/keepalived/keepalived-process.js');
  const { systemTimers } = await import('../../../platform/timers.js');
  const { openSandbox } = await import('../../../host/preflight/sandbox.js');
  const timers = io.timers ?? systemTimers;
  const host = createSystemHost({
    resolver,
    timers,
    searchPath: io.env['PATH'],
    findKeepalived: () => (io.keepalived === undefined ? findKeepalived() : io.keepalived),
  });
  let opening: ReturnType<typeof openSandbox> | undefined;
  return { ...host, sandbox: () => (opening ??= openSandbox(timers)) };
}
