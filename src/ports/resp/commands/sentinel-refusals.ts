import { error } from '../../../net/resp-codec/reply.js';
import type { Subcommand } from '../context/container.js';

const SETTINGS = 'Change the configuration file and restart the monitor.';
const GROUPS = 'Add or remove the group in the configuration file and restart the monitor.';

/** SENTINEL subcommands that this monitor refuses. The answer says what to use instead. */
export const SENTINEL_REFUSALS: readonly Subcommand[] = [
  refusal('config', -3, SETTINGS),
  refusal('debug', -2, SETTINGS),
  refusal('flushconfig', 2, 'The state is always on disk; there is nothing to flush.'),
  refusal('info-cache', -3, 'Ask the server itself with INFO.'),
  refusal('monitor', 6, GROUPS),
  refusal('pending-scripts', 2, 'Quorate runs no Sentinel scripts; use notifications.program.'),
  refusal('remove', 3, GROUPS),
  refusal('set', -5, SETTINGS),
];

function refusal(name: string, arity: number, instead: string): Subcommand {
  const text = `ERR SENTINEL ${name.toUpperCase()} is not supported by this monitor. ${instead}`;
  return { name, arity, need: 'reading', isHidden: true, help: ['', instead], run: () => error(text) };
}
