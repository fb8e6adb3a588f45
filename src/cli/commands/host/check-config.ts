import { hostname } from 'node:os';
import { hasExpired } from '../../../config/checks/certificate-checks.js';
import type { MonitorConfig } from '../../../config/config.js';
import { readDrift } from '../../../config/read-drift.js';
import { readConfig } from '../../../config/read.js';
import { AppError, EXIT, errorCode } from '../../../platform/errors.js';
import { checkHost } from './host-check.js';
import type { Io } from '../../terminal/io.js';
import type { CheckOptions } from '../../client/options.js';
import { printable } from '../../../platform/values/printable.js';

/** `ts check config FILE`: reads the file as the daemon would and checks this host for it, but starts nothing. */
export async function checkConfig(io: Io, file: string, options: CheckOptions): Promise<number> {
  const config = readGiven(file);
  const { monitor, groups, warnings } = config;
  for (const warning of [...warnings, ...readDrift(config, file)]) io.stderr.write(`warning: ${printable(warning)}\n`);
  const names = groups.map(({ name, servers }) => `${name} (${countText(servers.length, 'server')})`);
  io.stdout.write(`${file} is right: monitor ${monitor}, groups ${names.join(', ')}\n`);
  const exitCode = options.offline === true ? EXIT.ok : await tellOfHost(io, config, file);
  if (config.tls === null || !hasExpired(config.tls.cert, Date.now())) return exitCode;
  io.stderr.write('this monitor is not ready: its certificate has expired\n');
  return EXIT.degraded;
}

/** Replaces the daemon's hint for a refused file, because that hint is about starting the daemon. */
function readGiven(file: string): MonitorConfig {
  try {
    return readConfig(file, { hostName: hostname() });
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    throw new AppError(error.code, error.message, { hint: hintFor(error), cause: error });
  }
}

function hintFor({ code, cause }: AppError): string {
  const isForbidden = errorCode(cause) === 'EACCES';
  if (code === 'E_CONFIG_FILE') {
    return isForbidden
      ? 'Run this command as root.'
      : 'Name the file, as in: ts check config /etc/quorate/quorate.yaml';
  }
  return isForbidden
    ? 'Run this command as root: only some users may read a file that the configuration names. Correct the other lines.'
    : 'Correct these lines.';
}

/** If the configuration is for another host, no host is checked. */
async function tellOfHost(io: Io, config: MonitorConfig, file: string): Promise<number> {
  const check = await checkHost(io, config, file);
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

function countText(count: number, one: string, many = `${one}s`): string {
  return count === 1 ? `1 ${one}` : `${count} ${many}`;
}
