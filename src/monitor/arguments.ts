// The command line of `quorated`.

import { parseArgs } from 'node:util';
import { AppError, errorMessage } from '../platform/errors.js';

export type DaemonArguments =
  | { readonly kind: 'run'; readonly configFile: string; readonly allowsSimulatedFailures: boolean }
  | { readonly kind: 'help' }
  | { readonly kind: 'version' };

export const QUORATED_HELP = `Usage: quorated --config FILE

Supervises the groups in FILE: probes the servers, votes with the other monitors, promotes a replica when the
master fails, and serves the RESP and HTTP ports.

Options:
  --config FILE               configuration file, for example /etc/quorate/quorate.yaml
  --allow-simulated-failures  let SENTINEL SIMULATE-FAILURE crash this monitor during a failover (for tests)
  --help                      show this help
  --version                   print the version

Exit codes: 0 stopped by SIGTERM or SIGINT, 1 startup or runtime failure (port, disk, state file), 64 invalid
configuration or arguments (nothing was started), 70 internal error (see the log).

Example: quorated --config /etc/quorate/quorate.yaml
Check a configuration without starting anything: ts check config FILE
`;

/** @throws AppError E_USAGE */
export function parseDaemonArguments(args: readonly string[]): DaemonArguments {
  const { help, version, config, 'allow-simulated-failures': allowsSimulatedFailures = false } = parse(args);
  if (help === true) return { kind: 'help' };
  if (version === true) return { kind: 'version' };
  if (config !== undefined && config !== '') return { kind: 'run', configFile: config, allowsSimulatedFailures };
  throw new AppError('E_USAGE', 'no configuration file specified', {
    hint: 'Run: quorated --config /etc/quorate/quorate.yaml',
  });
}

function parse(args: readonly string[]) {
  const flag = { type: 'boolean' } as const;
  const options = { config: { type: 'string' }, 'allow-simulated-failures': flag, help: flag, version: flag } as const;
  try {
    return parseArgs({ args: [...args], options }).values;
  } catch (cause) {
    const conf = args.find((arg) => /^[^-].*\.conf$/.test(arg));
    const hint =
      conf === undefined
        ? 'Run: quorated --help'
        : `Convert a sentinel.conf with: ts print config ${conf} > quorate.yaml. Then run: quorated --config quorate.yaml`;
    const message = errorMessage(cause);
    throw new AppError('E_USAGE', message, { cause, hint });
  }
}
