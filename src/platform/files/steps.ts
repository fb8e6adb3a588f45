// Changes to this host that are shown before they are made, and undone together if one fails.

import { constants, existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { chmod, copyFile, lchown, mkdir, open, rm, rmdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { AppError, errorCode, errorMessage } from '../errors.js';
import { asUser, become, type User } from '../users.js';
import { replaceKeepingOwner } from './replace-file.js';

/** Planned from what is found on the host, so that a repeated command plans only the steps that remain. */
export interface Step {
  /** For the operator, in the imperative. */
  readonly text: string;
  apply(): Promise<unknown>;
  /** Also called if `apply` has failed halfway. */
  undo(): Promise<unknown>;
}

/** `interruption` takes effect between two steps. Throws AppError E_SETUP, after it has undone the steps. */
export async function applySteps(steps: readonly Step[], interruption?: AbortSignal): Promise<void> {
  for (const [index, step] of steps.entries()) {
    if (interruption?.aborted === true) throw await undone(steps.slice(0, index), interruption.reason);
    await step.apply().catch(async (cause: unknown) => {
      throw await undone(steps.slice(0, index + 1), cause, `cannot ${step.text}: `);
    });
  }
}

/** Undoes the steps, and returns the error that reports both the cause and the state of this host. */
export async function undone(
  steps: readonly Pick<Step, 'text' | 'undo'>[],
  cause: unknown,
  prefix = '',
): Promise<AppError> {
  const remaining = await undoSteps(steps);
  const remedy = cause instanceof AppError ? cause.hint : (REMEDIES[errorCode(cause)] ?? 'Repeat the command.');
  const state = remaining.length === 0 ? 'Nothing was changed.' : `Not undone: ${remaining.join('; ')}.`;
  return new AppError('E_SETUP', prefix + errorMessage(cause), { cause, hint: `${state} ${remedy}` });
}

/** Returns the steps that could not be undone. */
export async function undoSteps(steps: readonly Pick<Step, 'text' | 'undo'>[]): Promise<readonly string[]> {
  const remaining: string[] = [];
  for (const step of steps.toReversed()) await step.undo().catch(() => remaining.push(step.text));
  return remaining;
}

const REMEDIES: Readonly<Record<string, string>> = {
  ENOSPC: 'Free some disk space, and repeat the command.',
  EROFS: 'Make that file system writable, and repeat the command.',
  EBUSY: 'Mount the directory instead of the file, and repeat the command.',
  EACCES: 'Run the command as root. The files of a server, and their directory, must belong to its user.',
  EPERM: 'Run the command as root. If the file is immutable, see chattr -i.',
};

/**
 * Plans, applies and undoes steps as the user whose directory they change. That user could plant symbolic links there,
 * which root would follow to any file.
 */
export function stepsAs(user: User, plan: () => readonly Step[]): readonly Step[] {
  const as = (run: () => Promise<unknown>) => async () => {
    const leave = become(user);
    await Promise.resolve().then(run).finally(leave);
  };
  return asUser(user, plan).map((step) => ({
    text: step.text,
    apply: as(() => step.apply()),
    undo: as(() => step.undo()),
  }));
}

/** Gives a file to the user who owns its directory, and could therefore replace it anyway. None if that is root. */
export function ownerSteps(named: string): readonly Step[] {
  const file = realpathSync(named);
  const [{ uid: before, gid }, { uid }] = [statSync(file), statSync(dirname(file))];
  const giveTo = (owner: number) => async () => {
    const handle = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      // That user could have put a link to any file there.
      if ((await handle.stat()).nlink > 1) throw new Error('it has another hard link');
      await handle.chown(owner, gid);
    } finally {
      await handle.close();
    }
  };
  const text = `give ${file} to the owner of its directory`;
  return uid === 0 || uid === before ? [] : [{ text, apply: giveTo(uid), undo: giveTo(before) }];
}

/** Appended to the name of a copy. */
export const COPY_SUFFIX = '.before-quorate';

/** Keeps a copy with the same owner and mode. None if the file is missing, or an earlier run has made the copy. */
export function copySteps(file: string, copy = `${file}${COPY_SUFFIX}`): readonly Step[] {
  if (!existsSync(file) || existsSync(copy)) return [];
  const apply = async (): Promise<void> => {
    const { uid, gid, mode } = statSync(file);
    await replaceKeepingOwner(copy, readFileSync(file), mode & 0o777, { uid: process.geteuid?.() || uid, gid });
  };
  return [{ text: `copy ${file} to ${copy}`, apply, undo: () => remove(copy) }];
}

/** Like `copySteps`, for a file that need not fit in memory. */
export async function copyLargeFile(file: string, copy: string): Promise<void> {
  const { uid, gid } = statSync(file);
  await copyFile(file, copy, constants.COPYFILE_FICLONE | constants.COPYFILE_EXCL);
  await lchown(copy, process.geteuid?.() || uid, gid);
}

/** The first of `path`, `path.2`, `path.3` and so on that does not exist. */
export function unusedPath(path: string, number = 1): string {
  const candidate = number === 1 ? path : `${path}.${number}`;
  return existsSync(candidate) ? unusedPath(path, number + 1) : candidate;
}

/** None if the directory exists. If a plan has several for one directory, the first creates and removes it. */
export function directorySteps(path: string, mode: number): readonly Step[] {
  let isOwn = false;
  const apply = async (): Promise<void> => {
    isOwn = (await mkdir(path, { recursive: true })) !== undefined;
    await chmod(path, mode);
  };
  const undo = async () => (isOwn && existsSync(path) ? rmdir(path) : undefined);
  return existsSync(path) ? [] : [{ text: `create ${path}`, apply, undo }];
}

export interface NewFile {
  readonly path: string;
  readonly text: string;
  /** An existing file keeps its mode and owner. */
  readonly mode: number;
  readonly owner?: User | undefined;
}

/** None if the file has this content. Keeps a copy of any other. */
export function writeSteps({ path, text, mode, owner }: NewFile): readonly Step[] {
  const before = existsSync(path) ? readFileSync(path) : null;
  if (before?.toString() === text) return [];
  const write = {
    text: `${before === null ? 'create' : 'replace'} ${path}`,
    apply: () => replaceKeepingOwner(path, text, mode, owner),
    undo: () => (before === null ? remove(path) : restore(path, before)),
  };
  return [...copySteps(path), write];
}

/** Writes only if the content differs, because the disk may be the reason for undoing. */
export async function restore(file: string, content: Buffer): Promise<void> {
  if (!readFileSync(file).equals(content)) await replaceKeepingOwner(file, content, 0o600);
}

/** Succeeds for a missing file even on a read-only file system. */
export async function remove(path: string): Promise<void> {
  if (existsSync(path)) await rm(path);
}
