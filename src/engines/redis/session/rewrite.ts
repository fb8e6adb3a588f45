// Decides whether a Redis server may rewrite its redis.conf. CONFIG REWRITE repeats the `user` and `loadmodule` lines of
// included files in that file, and the server then refuses to start. Only its own host can see those files, so such a
// server carries a mark in its process title, which every monitor can read. Its local monitor appends its role instead.

import type { RedisLink } from '../connection/link.js';
import { settingOf } from '../connection/reply.js';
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

async function readTitle(link: RedisLink): Promise<string | null> {
  return settingOf(await link.call('CONFIG', 'GET', TITLE));
}
