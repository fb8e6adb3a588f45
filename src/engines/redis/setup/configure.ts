// Changes the settings of the local Redis server, in its redis.conf and at run time. It is not restarted, and so keeps
// its data even without persistence. CONFIG REWRITE is not used, because its result cannot be rehearsed.

import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageFile } from '../../../platform/files/package-file.js';
import { replaceKeepingOwner } from '../../../platform/files/replace-file.js';
import { copySteps, ownerSteps, restore, stepsAs, writeSteps, type Step } from '../../../platform/files/steps.js';
import { refusal } from '../../contract/setup.js';
import { readProcess, whyUnwritable } from '../audit/config-file.js';
import { digestOf } from '../audit/likeness.js';
import type { RedisAuth } from '../connection/greeting.js';
import { DELAY, FOR_EVER } from '../session/full-sync.js';
import { NO_REWRITE, TITLE } from '../session/rewrite.js';
import { administer, type Call } from './admin.js';
import { lastNamed, placeOf, quoted, readDirectives, type Directive } from './directives.js';
import type { Inspected } from './local-server.js';
import { requireNotOverridden, requireOnlyReader } from './other-readers.js';
import { canRehearse, rehearse } from './rehearsal.js';

export const MANAGED_NAME = 'redis-managed.conf';

export interface Change {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

export interface Configuration {
  readonly wanted: RedisAuth;
  readonly changes: readonly Change[];
  /** That of quorate.yaml. */
  readonly directory: string;
  /** Settings that a monitor may have changed by the time that the steps are undone. */
  readonly restored?: readonly string[];
  /** Settings that a later step applies, and whose files may not exist yet. They are saved, but not rehearsed. */
  readonly deferred?: Readonly<Record<string, string>>;
}

/** @throws AppError E_SETUP if the server would not start with the result */
export async function planConfiguration(
  server: Inspected,
  { wanted, changes: given, directory, restored = [], deferred = {} }: Configuration,
): Promise<{ readonly steps: readonly Step[]; readonly checks: readonly string[] }> {
  const { file, includes } = server.conf;
  const managed = join(directory, MANAGED_NAME);
  const packaged = fileURLToPath(packageFile(`conf/${MANAGED_NAME}`));
  const text = readFileSync(packaged, 'utf8');
  const ofManaged = existsSync(managed) ? [] : writeSteps({ path: managed, text, mode: 0o644 });
  const changes = [...given, ...markOf(server)];
  const isIncluded = includes.includes(managed);
  const unsaved = Object.entries(deferred)
    .filter(([name, value]) => lastNamed(server.conf.directives, name)?.args[0] !== value)
    .map(([name, value]) => ({ name, words: [value] }));
  requirePersistence(server);
  if (changes.length === 0 && unsaved.length === 0 && isIncluded) return { steps: ofManaged, checks: [] };
  requireNotOverridden(
    server,
    [...changes, ...unsaved].map(({ name }) => name),
  );
  await requireOnlyReader(server);
  const original = readFileSync(file);
  const edited = editedText(server, original.toString('latin1'), changes, unsaved);
  const whole = isIncluded ? edited : `${edited}include ${quoted(managed)}\n`;
  // The managed file may not exist yet.
  const directives = readDirectives(file, whole).filter(
    ({ name, args }) => args[0] !== managed && !Object.hasOwn(deferred, name),
  );
  const checks = await requireStart(server, [...directives, ...linesOfManaged(packaged, file)]);
  const ofAclFile = await aclFileSteps(server, changes);
  const write: Step = {
    text: isIncluded
      ? `save the settings of ${server.title} in ${file}`
      : `include ${managed} in ${file}, so that the server starts fenced, and save its settings there`,
    apply: async () => {
      if (!readFileSync(file).equals(original)) throw new Error('the file has changed since the plan was made');
      isWritten = true;
      await replaceKeepingOwner(file, Buffer.from(whole, 'latin1'), 0o640);
    },
    undo: async () => (isWritten ? restore(file, original) : undefined),
  };
  let isWritten = false;
  const edits = stepsAs(statSync(dirname(file)), () => [...copySteps(file), write]);
  const atRunTime = changes.length === 0 ? [] : [settingsStep(server, { wanted, changes }, isIncluded ? [] : restored)];
  return { steps: [...ofManaged, ...ownerSteps(file), ...edits, ...ofAclFile, ...atRunTime], checks };
}

/** A new password is saved in the ACL file, if the server has one. Throws AppError E_SETUP. */
async function aclFileSteps(server: Inspected, changes: readonly Change[]): Promise<readonly Step[]> {
  const { title, conf, settings, info } = server;
  const process = savesAclFile(server, changes) ? await readProcess(Number(info.get('process_id'))) : null;
  if (process === null) return [];
  const file = resolve(settings.get('dir') ?? '', settings.get('aclfile') ?? '');
  const cause = await whyUnwritable(file, process);
  if (cause === null) return stepsAs(statSync(dirname(file)), () => copySteps(file));
  const directive = lastNamed(conf.directives, 'aclfile');
  throw refusal(
    `${directive === undefined ? conf.file : placeOf(directive)}: ${title} cannot save its password in ${file}: ${cause}`,
    `Let it write to ${dirname(file)}, and repeat the command. Or give its default user a password in that file, run ACL LOAD, and repeat the command with --password-file.`,
  );
}

function savesAclFile({ settings }: Pick<Inspected, 'settings'>, changes: readonly Change[]): boolean {
  return settings.get('aclfile') !== '' && changes[0]?.name === 'requirepass';
}

/** The rehearsal loads no data, so it cannot find this. Throws AppError E_SETUP. */
function requirePersistence({ title, conf, info }: Inspected): void {
  const directive = lastNamed(conf.directives, 'appendonly');
  if (directive?.args[0]?.toLowerCase() !== 'yes' || info.get('aof_enabled') !== '0') return;
  throw refusal(
    `${placeOf(directive)}: ${title} does not write its append-only file now, but would load only that at its next start`,
    'Run CONFIG SET appendonly yes on it, or remove that line. Then repeat the command.',
  );
}

/** The server's user need not be able to read the package. */
function linesOfManaged(packaged: string, file: string): readonly Directive[] {
  return readDirectives(packaged).map((directive) => ({ ...directive, file, line: 0 }));
}

/** A module in no `loadmodule` line of the main file may come from the command line, which a rewrite would also repeat. */
function markOf({ conf: { file, directives }, settings, moduleFiles }: Inspected): readonly Change[] {
  const before = settings.get(TITLE) ?? '';
  const repeated = directives.filter(({ name }) => name === 'user' || name === 'loadmodule');
  const isNeeded =
    repeated.some((each) => each.file !== file) ||
    moduleFiles.some((path) => !repeated.some(({ args }) => args[0] === path));
  return isNeeded && !before.endsWith(NO_REWRITE) ? [{ name: TITLE, before, after: `${before}${NO_REWRITE}` }] : [];
}

/** What the cluster needs after a restart, with the values that Redis assumes without a line. */
const SAVED: Readonly<Record<string, readonly string[]>> = {
  requirepass: [''],
  masteruser: [''],
  masterauth: [''],
  bind: ['', '* -::*'],
  'protected-mode': ['yes'],
  'replica-announce-ip': [''],
  replicaof: [''],
  [TITLE]: ['{title} {listen-addr} {server-mode}'],
};

const LISTS = ['bind', 'replicaof'];

interface Line {
  readonly name: string;
  readonly words: readonly string[];
}

/**
 * A setting moves to the end, where it overrides the included files. Its earlier lines go, because CONFIG REWRITE would
 * keep the first. All other lines keep their numbers.
 */
function editedText(server: Inspected, original: string, changes: readonly Change[], more: readonly Line[]): string {
  const { file, directives } = server.conf;
  const values = Object.entries(SAVED).flatMap(([name, defaults]) => {
    const value = changes.find((each) => each.name === name)?.after ?? server.settings.get(name) ?? '';
    const written = lastNamed(directives, name);
    const isSaved = written === undefined ? defaults.includes(value) : written.args.join(' ') === value;
    const isOverriding = written?.file !== file && directives.some((each) => each.name === name && each.file === file);
    if ((isSaved && !isOverriding) || (name === 'bind' && value === '')) return [];
    return [{ name, words: LISTS.includes(name) ? (value || 'no one').split(' ') : [value] }];
  });
  const added = [...values, ...more, { name: DELAY, words: [String(FOR_EVER)] }];
  const lines = original.replace(/\n$/, '').split('\n');
  for (const { name, line } of directives.filter((each) => each.file === file))
    if (added.some((each) => each.name === name)) lines[line - 1] = `# ${name} is set below.`;
  const user = defaultUserLine(server, changes);
  if (user !== null) lines[user.line - 1] = user.text;
  return [...lines, ...added.map(({ name, words }) => [name, ...words.map(quoted)].join(' ')), ''].join('\n');
}

/** A line for the default user overrides `requirepass`. */
function defaultUserLine({ conf, title }: Inspected, changes: readonly Change[]) {
  const password = changes.find(({ name }) => name === 'requirepass')?.after;
  const found = conf.directives.findLast(({ name, args }) => name === 'user' && args[0] === 'default');
  if (password === undefined || found === undefined) return null;
  if (found.file !== conf.file) {
    throw refusal(
      `${placeOf(found)}: ${title} needs a new password, but this line would undo it at the next restart`,
      `Quorate does not edit included files. Move the line to ${conf.file}, and repeat the command.`,
    );
  }
  const rules = found.args.filter((rule) => !/^(?:[<>#!]|nopass$|resetpass$)/i.test(rule));
  return { line: found.line, text: ['user', ...[...rules, `#${digestOf(password)}`].map(quoted)].join(' ') };
}

/** Returns what the operator must know. */
async function requireStart({ title, conf, info, settings, process }: Inspected, directives: readonly Directive[]) {
  const pid = Number(info.get('process_id'));
  if (process === null || !canRehearse(pid))
    return [`Check: the process of ${title} or its files cannot be seen, so its next start was not rehearsed`];
  const obstacle = await rehearse(directives, { pid, dir: settings.get('dir') ?? '' });
  if (obstacle === null) return [];
  const { directive, reason } = obstacle;
  // A line that has moved is reported where it is now.
  const present = conf.directives.some((each) => each.file === directive?.file && each.line === directive.line);
  const at = present ? directive : lastNamed(conf.directives, directive?.name ?? '');
  throw refusal(
    `${at === undefined ? conf.file : placeOf(at)}: ${title} would not start again: ${reason}`,
    'Correct that, and repeat the command.',
  );
}

function settingsStep(
  { conf, title, login, settings }: Inspected,
  { wanted, changes }: Pick<Configuration, 'wanted' | 'changes'>,
  restored: readonly string[],
): Step {
  const hasAclFile = savesAclFile({ settings }, changes);
  const run = (task: (call: Call) => Promise<unknown>) => administer(conf.address, [login, wanted], task);
  const shown = changes.map(({ name, after }) => (/pass|auth|title/.test(name) ? name : `${name} ${after}`));
  const ofClients = changes[0]?.name === 'requirepass' && wanted.password !== null;
  // Sent together, so that an interrupted command leaves no password that is in force but not saved.
  const set = (values: readonly (readonly [string, string])[]) =>
    run((call) =>
      Promise.all([...values.map((pair) => call('CONFIG', 'SET', ...pair)), hasAclFile ? call('ACL', 'SAVE') : null]),
    );
  return {
    text: `set ${shown.join(', ')} in ${title}, without a restart${ofClients ? '; new connections will need the password' : ''}`,
    apply: () => set(changes.map(({ name, after }) => [name, after])),
    undo: () =>
      set([
        ...restored.map((name) => [name, settings.get(name) ?? ''] as const),
        ...changes.toReversed().map(({ name, before }) => [name, before] as const),
      ]),
  };
}
