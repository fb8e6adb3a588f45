// Refuses an edit of redis.conf that would not have its intended effect: because the server's unit overrides it, or
// because another server reads the same file. Also refuses a server that has another supervisor.

import { readdirSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { lineIn, unitOfProcess, unitsNamed } from '../../../platform/processes/systemd-units.js';
import { refusal } from '../../contract/setup.js';
import { textOf } from '../connection/reply.js';
import { administer } from './admin.js';
import { placeOf, readDirectives } from './directives.js';
import { possibleFiles } from './instances.js';
import type { Inspected } from './local-server.js';

/** The file decides the role and the fence with which the server starts. */
const ALWAYS_SAVED = [
  'replicaof',
  'slaveof',
  String.raw`min-(?:replicas|slaves)-\S+`,
  String.raw`repl-diskless-sync\S*`,
];

/** `names` are the settings that change. Throws AppError E_SETUP. */
export function requireNotOverridden({ title, conf, info, process }: Inspected, names: readonly string[]): void {
  const unit = process === null ? undefined : unitOfProcess(Number(info.get('process_id')));
  if (unit === undefined) return;
  const option = new RegExp(String.raw`^[^#]*?(?<![\w-])--(${[...ALWAYS_SAVED, ...names].join('|')})(?![\w-])`);
  const found = lineIn(unit, option);
  const hasVariables = unit.command.some((word) => word.startsWith('$'));
  const [, name] = option.exec(unit.command.join(' ')) ?? (hasVariables ? option.exec(found?.text ?? '') : null) ?? [];
  if (name === undefined) return;
  throw refusal(
    `${found?.place ?? unit.name}: at the next start of ${title}, the option --${name} would override what Quorate saves in ${conf.file}`,
    'Move the setting to that file, run systemctl daemon-reload, and repeat the command. No restart is needed.',
  );
}

/** The other server would start with this one's password and master, and so lose its data. Throws AppError E_SETUP. */
export async function requireOnlyReader({ title, conf: { file }, process }: Inspected): Promise<void> {
  const units = process === null ? [] : ['*redis*.service', '*valkey*.service'].flatMap(unitsNamed);
  const [first, second] = units.filter(({ command }) => command.includes(file));
  const place = second === undefined ? await findInclusion(file) : `${first?.name} and ${second.name}`;
  if (place === undefined) return;
  throw refusal(
    `${place}: another server reads ${file} too, and would start with the password and the master of ${title}`,
    `Give the other server a copy of that file to read instead, and repeat the command. No restart is needed.`,
  );
}

/** A Sentinel names its connections, whatever its host and port are. Throws AppError E_SETUP. */
export async function requireNoSentinel({ title, conf, login }: Inspected): Promise<void> {
  const clients = await administer(conf.address, [login], async (_call, _login, link) =>
    textOf(await link.call('CLIENT', 'LIST')),
  );
  const [, host] = / addr=(\S+):\d+ .* name=sentinel-\w+-cmd /.exec(clients) ?? [];
  if (host === undefined) return;
  throw refusal(
    `${title} is supervised by a Sentinel on ${host}, and two supervisors could each promote a server`,
    'To take over from it, see docs/start/migrate-from-sentinel.md. Otherwise stop and disable every Sentinel, and repeat the command.',
  );
}

/** The line that includes the file, in a file beside it or in one with which a server may run. */
async function findInclusion(file: string): Promise<string | undefined> {
  const own = realpathSync(file);
  const beside = readdirSync(dirname(file)).flatMap((name) =>
    name.endsWith('.conf') ? join(dirname(file), name) : [],
  );
  return [...new Set([...(await possibleFiles()), ...beside])].flatMap((other) => {
    try {
      const directives = realpathSync(other) === own ? [] : readDirectives(other);
      const index = directives.findIndex((each) => realpathSync(each.file) === own);
      const inclusion = directives.slice(0, Math.max(index, 0)).findLast(({ name }) => name === 'include');
      return inclusion === undefined ? [] : placeOf(inclusion);
    } catch {
      // No server could start with a file that root cannot read. In a container, the file belongs to the image.
      return [];
    }
  })[0];
}
