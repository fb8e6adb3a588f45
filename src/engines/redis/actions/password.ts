// Rotates the password of Quorate's user on a Redis server. A user can have several, so both work until the last step.

import type { ActionResult } from '../../../../sentinel/index.js';
import type { PasswordChange } from '../../contract/engine.js';
import { digestOf } from '../audit/likeness.js';
import { findField, parseInfo } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { isForbidding, refusalText, settingOf, textOf, type ErrorReply, type RedisReply } from '../connection/reply.js';
import { transact, type Command } from '../connection/transaction.js';
import { commandsToSet, fenceOver, isFence, limitsIn, READ_LIMITS } from '../limits/write-limits.js';
import { DELAY, WITHHOLD_FULL_SYNC } from '../session/full-sync.js';
import { isMarked, readModuleFiles, unlistedModule } from '../session/rewrite.js';
import type { RedisPeer } from '../session/session.js';

export interface PasswordRequest extends PasswordChange {
  readonly user: string;
  /** Whether no other action has run on this server since this one was requested. */
  readonly isAlone: () => boolean;
  /** Sends a request about redis.conf to `quorate-process`. */
  readonly askAboutFile: (verb: 'startup' | 'deduplicate', file: string) => Promise<string>;
}

/** Empty if unset. */
type Settings = Readonly<Record<'masteruser' | 'masterauth' | 'requirepass' | 'aclfile' | 'delay', string>>;

export async function changePassword(peer: RedisPeer, request: PasswordRequest): Promise<ActionResult> {
  const { link } = peer;
  const { step, user, next, previous } = request;
  const described = await link.call('ACL', 'GETUSER', user);
  if (described.kind === 'error') return refused('ACL GETUSER', described);
  const digests = digestsIn(described);
  const accepts = (password: string): boolean => digests.includes(digestOf(password));
  if (![next, ...previous].some(accepts))
    return forbidden(`does not have the password of auth.password_file for the user ${user}`);
  if (step === 'verify') return accepts(next) ? DONE : { isDone: false, reason: 'does not accept the new password' };
  const settings = await readSettings(link);
  if (settings.delay === '') return forbidden('does not permit CONFIG GET; see docs/reference/redis-acl.md');
  const file = (await isMarked(link))
    ? (findField(textOf(await link.call('INFO', 'server')), 'config_file') ?? '')
    : '';
  const obstacle = file === '' ? null : await whyNotSaved(link, request, file);
  if (obstacle !== null) return forbidden(obstacle);
  if (step === 'check') return checkRights(link, user);
  const commands = [
    ...changesOf(request, settings, digests),
    ...(settings.aclfile === '' ? [] : [['ACL', 'SAVE'] as const]),
  ];
  const result = await persist(peer, commands, { ...request, delay: settings.delay });
  const reply = file === '' ? 'done' : await request.askAboutFile('deduplicate', file);
  if (reply.startsWith('done')) return result;
  return { isDone: false, reason: `would not start again: ${file} repeats lines of an included file (${reply})` };
}

/** Only CONFIG REWRITE can save a password, so the lines that it repeats must be removed afterwards. */
async function whyNotSaved(link: RedisLink, { user, askAboutFile }: PasswordRequest, file: string) {
  const startup = await askAboutFile('startup', file);
  if (!startup.startsWith('done'))
    return `would not start after a rewrite of ${file}, which cannot be read (${startup})`;
  const module = unlistedModule(await readModuleFiles(link), startup);
  if (module !== undefined)
    return `may not start after a rewrite of ${file}: load the module ${module} in that file, and not on the command line`;
  if (!startup.split(' ').includes(`user:${Buffer.from(user).toString('hex')}`)) return null;
  return `would forget the new password at its next restart: move the line of the user ${user} from its included file to ${file}`;
}

const DONE: ActionResult = { isDone: true, position: null };

/** Without rules, ACL SETUSER changes nothing. */
async function checkRights(link: RedisLink, user: string): Promise<ActionResult> {
  const [changed, info] = await Promise.all([link.call('ACL', 'SETUSER', user), link.call('INFO', 'server')]);
  if (changed.kind === 'error') return refused('ACL SETUSER', changed);
  if (parseInfo(textOf(info)).get('config_file')) return DONE;
  return forbidden('would forget the new password at its next restart: start it with a redis.conf that it can rewrite');
}

/** The user's other passwords are kept, and so is a `masterauth` that is not Quorate's. */
function changesOf(
  { step, user, next, previous }: PasswordRequest,
  { masteruser, masterauth, requirepass }: Settings,
  digests: readonly string[],
): readonly Command[] {
  if (step === 'add') return [['ACL', 'SETUSER', user, `#${digestOf(next)}`]];
  if (step === 'prefer') {
    const isOurs = (masteruser || 'default') === user && previous.includes(masterauth);
    return isOurs ? [['CONFIG', 'SET', 'masterauth', next]] : [];
  }
  const retired = previous.map(digestOf);
  const kept = [digestOf(next), ...digests.filter((digest) => !retired.includes(digest))];
  // The `user` line in redis.conf overrides `requirepass`, which would otherwise keep showing the old password.
  const isShown = user === 'default' && previous.includes(requirepass);
  return [
    ...(isShown ? [['CONFIG', 'SET', 'requirepass', next] as const] : []),
    ['ACL', 'SETUSER', user, 'resetpass', ...kept.map((digest) => `#${digest}`)],
  ];
}

/**
 * redis.conf must say that the server starts fenced and withholds full syncs, so a master that accepts writes is fenced
 * for the rewrite, within one transaction. Restoring its limits would undo a fence that came after they were read. Only
 * the local monitor fences, on this same connection, so `isAlone` rules that out.
 */
async function persist(
  { link, fullSync }: RedisPeer,
  commands: readonly Command[],
  { delay, isAlone }: Pick<PasswordRequest, 'isAlone'> & { readonly delay: string },
): Promise<ActionResult> {
  const [info, limitsReply] = await Promise.all([link.call('INFO', 'replication'), link.call(...READ_LIMITS)]);
  const [role, limits] = [parseInfo(textOf(info)).get('role'), limitsIn(limitsReply)];
  if (role === undefined || limits === null || !isAlone())
    return { isDone: false, reason: 'is busy with another change' };
  let rewrite: readonly Command[] = [['CONFIG', 'REWRITE']];
  if (fullSync !== null) rewrite = [WITHHOLD_FULL_SYNC, ...rewrite, ['CONFIG', 'SET', DELAY, delay]];
  if (fullSync !== null && role === 'master' && !isFence(limits))
    rewrite = [...commandsToSet(fenceOver(limits)), ...rewrite, ...commandsToSet(limits)];
  const refusal = await transact(link, { essential: [...commands, ...rewrite], optional: [] });
  return refusal === null ? DONE : refused('the change of the password', refusal);
}

async function readSettings(link: RedisLink): Promise<Settings> {
  const read = async (name: string) => settingOf(await link.call('CONFIG', 'GET', name)) ?? '';
  const [masteruser, masterauth, requirepass, aclfile, delay] = await Promise.all([
    read('masteruser'),
    read('masterauth'),
    read('requirepass'),
    read('aclfile'),
    read(DELAY),
  ]);
  return { masteruser, masterauth, requirepass, aclfile, delay };
}

/** The reply alternates between names and values. */
function digestsIn(reply: RedisReply): readonly string[] {
  const fields: readonly unknown[] = reply.kind === 'value' && Array.isArray(reply.value) ? reply.value : [];
  const passwords = fields[fields.indexOf('passwords') + 1];
  return Array.isArray(passwords) ? passwords.map(String) : [];
}

function refused(command: string, reply: ErrorReply): ActionResult {
  return { isDone: false, reason: refusalText(command, reply), isForbidden: isForbidding(reply) };
}

function forbidden(reason: string): ActionResult {
  return { isDone: false, reason, isForbidden: true };
}
