// The commands that add a group or a receiver, with its secrets and with root's permission.

import { isWatched } from '../../../config/checks/watched-checks.js';
import { differences, differenceText, withValue } from '../../../config/cluster/changes.js';
import {
  entriesIn,
  sharedPartOf,
  withEntries,
  type ClusterDocument,
  type Named,
  type Section,
} from '../../../config/file/document.js';
import { inOrderOf, requireShared } from '../../../config/cluster/proposal.js';
import { RECEIVER_TYPES, receiverUrl, rulesOf } from '../../../config/file/receiver-types.js';
import { rightsIn } from '../../../config/permits.js';
import { AppError } from '../../../platform/errors.js';
import { valueOf } from '../../../platform/values/reading.js';
import type { Io } from '../../terminal/io.js';
import { readValueFile } from '../../terminal/value-file.js';
import { localConfigFile } from '../host/local-config.js';
import { change, readValue, type Options } from './change.js';
import { readProposalFile } from './proposal-file.js';
import type { Proposal } from './proposal.js';

interface EntryOptions extends Options {
  readonly set: readonly string[] | undefined;
}

interface GroupOptions extends EntryOptions {
  readonly servers: string | undefined;
  readonly engine: string | undefined;
  readonly user: string | undefined;
  readonly passwordFile: string | undefined;
}

/** Repeated for a group that exists, it replaces the password, and permits the servers that it lists. */
export function addGroup(io: Io, options: GroupOptions, name: string): Promise<number> {
  const { servers, engine, user = null, passwordFile } = options;
  if (user !== null && passwordFile === undefined) throw new AppError('E_USAGE', '--user needs --password-file');
  const password = passwordFile === undefined ? null : readSecret(passwordFile);
  const credential = password === null ? {} : ({ credential: { section: 'groups', name, user, password } } as const);
  const listed = servers === undefined ? null : { name, servers: listOf(servers) };
  return change(io, options, ({ configuration }): Proposal => {
    const isKnown = configuration.groups.some((group) => group.name === name);
    if (isKnown && listed === null && password !== null && (engine ?? options.set) === undefined)
      return { configuration, ...credential };
    const base = listed ?? entryInFile(localConfigFile(io, options), 'groups', name);
    const entry = withSettings('groups', { ...base, ...(engine === undefined ? {} : { engine }) }, options);
    const rights = rightsIn(sharedPartOf({ groups: [entry] }));
    const isRelisted = password !== null && isWatched(entry, []);
    return { configuration: withAdded(configuration, 'groups', entry, isRelisted), rights, ...credential };
  });
}

interface ReceiverOptions extends EntryOptions {
  readonly urlFile: string | undefined;
  readonly secretFile: string | undefined;
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly events: string | undefined;
}

/** Repeated for a receiver that exists, it replaces the URL and the secret. */
export function addReceiver(io: Io, options: ReceiverOptions, name: string, given?: string): Promise<number> {
  const { urlFile, secretFile, from, to, events } = options;
  if (given !== undefined && urlFile !== undefined) throw new AppError('E_USAGE', 'give a URL or --url-file, not both');
  const url = urlFile === undefined ? given : readSecret(urlFile);
  if (url === undefined && secretFile !== undefined) throw new AppError('E_USAGE', '--secret-file needs a URL');
  const base =
    url === undefined ? entryInFile(localConfigFile(io, options), 'notifications', name) : { name, type: typeOf(url) };
  if (secretFile !== undefined && base['type'] === 'syslog')
    throw new AppError('E_USAGE', '--secret-file does not apply to syslog');
  const secret = secretFile === undefined ? null : readSecret(secretFile);
  const lists = {
    ...(to !== undefined && { to: listOf(to) }),
    ...(events !== undefined && { events: listOf(events) }),
  };
  const entry = withSettings('notifications', { ...base, ...(from !== undefined && { from }), ...lists }, options);
  return change(io, options, ({ configuration }) => ({
    configuration: withAdded(configuration, 'notifications', entry, false),
    ...(url !== undefined && { credential: { section: 'notifications', name, url, secret } }),
  }));
}

export function removeReceiver(io: Io, options: Options, name: string): Promise<number> {
  return change(io, options, ({ configuration }) => ({
    configuration: withValue(configuration, ['notifications', name], undefined),
  }));
}

/** The message omits the URL, which may be a secret. */
function typeOf(url: string): string {
  const reading = receiverUrl.read(url);
  const scheme = valueOf(receiverUrl, url) === null ? '' : new URL(url).protocol.slice(0, -1);
  const type = RECEIVER_TYPES.find((each) => rulesOf(each)?.schemes.includes(scheme));
  if (type !== undefined) return type;
  const hint = `Use ${receiverUrl.form}, and give a password with --secret-file. A program belongs in quorate.yaml on each host.`;
  throw new AppError('E_USAGE', `the URL ${'problem' in reading ? reading.problem : 'is not supported'}`, { hint });
}

/**
 * An entry that exists keeps the settings that were not given. `isRelisted`: it gets the given servers.
 * @throws AppError E_USAGE if it has other values for those that were given
 */
function withAdded(document: ClusterDocument, section: Section, entry: Named, isRelisted: boolean): ClusterDocument {
  const path = [section, entry.name];
  const present = entriesIn(document, section).find(({ name }) => name === entry.name);
  if (present === undefined) return withValue(document, path, entry);
  const only = (each: Named) => sharedPartOf(withEntries({ groups: [] }, section, [each]));
  const wanted = inOrderOf(only(present), only(entry));
  const servers = isRelisted ? { servers: wanted.groups[0]?.['servers'] } : {};
  const relisted = { ...present, ...servers };
  const changes = differences(only(relisted), wanted).filter(({ after }) => after !== undefined);
  if (changes.length === 0) return withValue(document, path, relisted);
  const hint = [...changes.map(differenceText), 'To change it, use ts config set or ts config edit.'].join('\n');
  const noun = section === 'groups' ? 'group' : 'receiver';
  throw new AppError('E_USAGE', `the ${noun} ${entry.name} exists already, with other settings`, { hint });
}

function withSettings(section: Section, entry: Named, { set = [] }: EntryOptions): Named {
  const document = set.reduce(
    (each, pair) => {
      const [, key, text] = /^([^=]+)=(.*)$/s.exec(pair) ?? [];
      if (key === undefined || text === undefined || key === 'name')
        throw new AppError('E_USAGE', `--set needs a setting as KEY=VALUE, not "${pair}"`, {
          hint: 'For example: --set down_after=3s',
        });
      return withValue(each, [section, entry.name, ...key.split('.')], readValue(key, text));
    },
    withEntries({ groups: [] }, section, [entry]),
  );
  requireShared(document);
  return entriesIn(document, section)[0] ?? entry;
}

function entryInFile(file: string, section: Section, name: string): Named {
  const found = entriesIn(readProposalFile(file), section).find((entry) => entry.name === name);
  if (found !== undefined) return found;
  const [noun, remedy] =
    section === 'groups' ? ['group', 'list its servers with --servers'] : ['receiver', 'give its URL'];
  throw new AppError('E_USAGE', `${file} has no ${noun} "${name}"`, { hint: `Add it there, or ${remedy}.` });
}

function readSecret(file: string): string {
  const value = readValueFile(file);
  if (value !== '') return value;
  throw new AppError('E_USAGE', `${file} is empty`);
}

function listOf(text: string): readonly string[] {
  return text.split(/\s*,\s*/);
}
