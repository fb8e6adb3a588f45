// Looks up the users of the operating system, and lets root act as one.

import { spawnSync } from 'node:child_process';

export interface User {
  readonly uid: number;
  readonly gid: number;
}

export interface NamedUser extends User {
  readonly name: string;
}

/** Accepts a name or a UID. Null if there is no such user. */
export function findUser(key: string): NamedUser | null {
  const entry = spawnSync('/usr/bin/getent', ['passwd', key], { encoding: 'utf8' }).stdout?.split(':') ?? [];
  const [name = '', , uid, gid] = entry;
  return gid === undefined ? null : { name, uid: Number(uid), gid: Number(gid) };
}

/** Like `findUser`, but throws if there is no such user. */
export function userNamed(key: string): NamedUser {
  const user = findUser(key);
  if (user === null) throw new Error(`there is no user ${key}`);
  return user;
}

/** Like `become`, for the duration of a synchronous call. */
export function asUser<T>(user: User, run: () => T): T {
  const leave = become(user);
  try {
    return run();
  } finally {
    leave();
  }
}

/** Affects the whole process, until the returned function is called. Does nothing unless this is root. */
export function become({ uid, gid }: User): () => void {
  if (process.geteuid?.() !== 0) return () => undefined;
  const groups = process.getgroups?.() ?? [];
  process.setgroups?.([...groups, gid]);
  process.seteuid?.(uid);
  return () => {
    process.seteuid?.(0);
    process.setgroups?.(groups);
  };
}
