// Decides whether a Redis server may rewrite its redis.conf. CONFIG REWRITE repeats the `user` and `loadmodule` lines of
// included files in that file, as well as the modules of the command line, and the server then refuses to start. Only its
// own host can see those files, so such a server carries a mark in its process title, which every monitor can read. Its
// local monitor appends its role instead.

import type { RedisLink } from '../connection/link.js';
import { settingOf, textOf } from '../connection/reply.js';
import type { Command } from '../connection/transaction.js';

export const TITLE = 'proc-title-template';
export const NO_REWRITE = ' (no CONFIG REWRITE)';

/** Empty for a server that has the mark. */
export async function rewriteCommands(link: RedisLink): Promise<readonly Command[]> {
  return (await isMarked(link)) ? [] : [['CONFIG', 'REWRITE']];
}

export async function isMarked(link: RedisLink): Promise<boolean> {
  return (await readTitle(link))?.endsWith(NO_REWRITE) === true;
}

export async function setMark(link: RedisLink, isWanted: boolean): Promise<void> {
  const title = await readTitle(link);
  if (title === null || title.endsWith(NO_REWRITE) === isWanted) return;
  await link.call('CONFIG', 'SET', TITLE, isWanted ? `${title}${NO_REWRITE}` : title.slice(0, -NO_REWRITE.length));
}

/** Each module is a list that alternates between names and values. */
export async function readModuleFiles(link: RedisLink): Promise<readonly string[]> {
  // Without modules, Quorate's user needs no right to that command.
  if (!/^module:/m.test(textOf(await link.call('INFO', 'modules')))) return [];
  const reply = await link.call('MODULE', 'LIST');
  const words = reply.kind === 'value' && Array.isArray(reply.value) ? reply.value.flat().map(String) : [];
  return words.filter((word, index) => words[index - 1] === 'path' && word !== '');
}

/**
 * One of `files` that no configuration file loads, according to the reply of `quorate-process` to `startup`. It may be
 * on the command line, and a rewrite would then have the server load it twice.
 */
export function unlistedModule(files: readonly string[], startup: string): string | undefined {
  const flags = startup.split(' ');
  return flags[0] === 'done'
    ? files.find((file) => !flags.includes(`module:${Buffer.from(file).toString('hex')}`))
    : undefined;
}

async function readTitle(link: RedisLink): Promise<string | null> {
  return settingOf(await link.call('CONFIG', 'GET', TITLE));
}
