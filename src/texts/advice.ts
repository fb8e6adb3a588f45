// Makes the commands that a message suggests work in a cluster of several groups. Messages are written without
// `--group`, and it is added where they leave the monitor or `ts`.

import { AppError } from '../platform/errors.js';

/** Without `--group`, these commands are refused, or change more than the group that the message is about. */
const COMMANDS = [
  String.raw`show server(?= [\d[])`,
  'switchover',
  'failover',
  'add server',
  'pause',
  'resume',
  'rejoin',
  'rebalance',
  'restart',
  'restore',
  'backup config',
  'adopt',
  'reinit',
  'lost discard',
  'check access',
  'add host',
  'add arbiter',
  'remove host',
  'replace host',
  'rotate password',
  'config set',
  'config unset',
];

/** Matches such a command, unless `--group` follows before the next command or line. */
const UNSCOPED = new RegExp(String.raw`\bts (?:${COMMANDS.join('|')})\b(?!(?: (?!ts )\S+)* --group\b)`, 'g');

/** Adds `--group` to the commands in a message about that group. Idempotent. A null group changes nothing. */
export function withGroup(text: string, group: string | null): string {
  return group === null ? text : text.replace(UNSCOPED, (command) => `${command} --group ${group}`);
}

/** Like `withGroup`, for the message and hint of an AppError. Anything else is returned unchanged. */
export function errorWithGroup(error: unknown, group: string | null): unknown {
  if (group === null || !(error instanceof AppError)) return error;
  const { code, message, hint, cause } = error;
  return new AppError(code, withGroup(message, group), { hint: withGroup(hint, group), cause });
}

/** The group that commands must name; null if it is the only one. */
export function groupToName(group: string, groups: readonly unknown[]): string | null {
  return groups.length > 1 ? group : null;
}
