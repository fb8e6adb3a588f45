// Checks that a Redis server can save its role in its redis.conf.

import { readFile, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { findField, parsePairs } from '../connection/info.js';
import { textOf } from '../connection/reply.js';
import type { RedisPeer } from '../session/session.js';
import type { Finding } from './finding.js';

/**
 * Never runs CONFIG REWRITE as a test, which would undo edits that the server has not loaded yet. Any monitor can see
 * failed rewrites in the command statistics; the local monitor can find the cause before the first failure.
 */
export async function checkConfigFile(
  { link, identity }: RedisPeer,
  isOnThisHost: boolean,
): Promise<readonly Finding[]> {
  const replies = await Promise.all(['server', 'commandstats'].map((part) => link.call('INFO', part)));
  const info = replies.map(textOf).join('\n');
  const file = findField(info, 'config_file') ?? '';
  const rewrites = parsePairs(findField(info, 'cmdstat_config|rewrite') ?? '');
  const hasFailed = Number(rewrites.get('calls')) > 0 && rewrites.get('calls') === rewrites.get('failed_calls');
  if (file === '') return hasFailed ? [NO_FILE] : [];
  const process = isOnThisHost ? await readProcess(identity.processId) : null;
  const cause = process === null ? null : await whyUnwritable(file, process);
  return hasFailed || cause !== null ? [{ ...unwritable(file), ...(cause === null ? {} : { cause }) }] : [];
}

const NO_FILE: Finding = {
  problem: 'was started without a configuration file, so it forgets its role when it restarts',
  hint: 'start it with a redis.conf that it can rewrite',
};

function unwritable(file: string): Finding {
  return {
    problem: `cannot rewrite ${file}, so it forgets a new role when it restarts`,
    hint:
      'move the file to a directory that the Redis user can write to, do not mount the file itself, and restart Redis. ' +
      'Until then add repl-diskless-sync-delay 2147483647 to the file on every host, or a restart of all hosts can lose data',
  };
}

/** Files that the monitor cannot read produce no finding. */
function unknown(): null {
  return null;
}

interface ServerProcess {
  readonly uid: number;
  /** The text of /proc/PID/mountinfo. */
  readonly mounts: string;
}

/** Null if the PID does not belong to a local Redis process, as with a container. */
export async function readProcess(pid: number | null): Promise<ServerProcess | null> {
  const read = (name: string) => readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '');
  const [status, mounts] = await Promise.all([read('status'), read('mountinfo')]);
  const uid = /^Uid:\s+\d+\s+(\d+)/m.exec(status)?.[1];
  return uid !== undefined && /^Name:\s+(redis|valkey)/.test(status) ? { uid: Number(uid), mounts } : null;
}

/** Redis writes a new file into the directory, and renames it. */
export async function whyUnwritable(file: string, { uid, mounts }: ServerProcess): Promise<string | null> {
  const directory = await realpath(dirname(file)).catch(() => dirname(file));
  const mounted = whyMountForbids(join(directory, basename(file)), mounts);
  if (mounted !== null) return mounted;
  const found = await stat(directory).catch(unknown);
  if (found === null || uid === 0) return null;
  const isWritable = (found.mode & (found.uid === uid ? 0o200 : 0o022)) !== 0;
  return isWritable ? null : `its user cannot write to ${directory}`;
}

/** Parses mountinfo (proc(5)): the fifth field is the mount point, the sixth its options. */
export function whyMountForbids(file: string, mountinfo: string): string | null {
  const mounts = mountinfo.split('\n').map((line) => line.split(' ').slice(4, 6));
  const above = mounts.filter(([point]) => point !== undefined && `${file}/`.startsWith(join(point, '/')));
  const [point, options = ''] = above.toSorted(([a = ''], [b = '']) => a.length - b.length).at(-1) ?? [];
  if (point === file) return 'the file is a mount point';
  return options.split(',').includes('ro') ? `${point} is mounted read-only for it` : null;
}
