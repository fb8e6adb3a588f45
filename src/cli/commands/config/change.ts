// The commands that derive a new cluster configuration from the one in force. The monitors validate the result.

import type { ConfigChangeDocument, ConfigDocument } from '../../../api/config.js';
import { isWatched } from '../../../config/checks/watched-checks.js';
import { differences, differenceText, withValue } from '../../../config/cluster/changes.js';
import {
  entriesIn,
  groupsIn,
  SECTIONS,
  sharedPartOf,
  unlistedIn,
  type ClusterDocument,
  type Named,
} from '../../../config/cluster/document.js';
import { inOrderOf } from '../../../config/cluster/proposal.js';
import { parseSource } from '../../../config/file/source.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { printable, printableLines } from '../../../platform/values/printable.js';
import { editConfig, type ConfigEdit, type ConfigOptions } from '../../client/cluster-config.js';
import { withMonitor, type ChangeOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { localConfigFile } from '../host/local-config.js';
import { readProposalFile } from './proposal-file.js';
import { documentAt } from './show.js';

export type Options = ChangeOptions & ConfigOptions;
type PruneOptions = Options & { readonly prune: boolean | undefined };

/** An undefined value removes the key. */
export function setKey(io: Io, options: Options, key: string, text: string | undefined): Promise<number> {
  const value = text === undefined ? undefined : readValue(key, text);
  return change(io, options, ({ configuration }) =>
    withValue(
      configuration,
      receiverPathOf(key, value, configuration) ?? pathOf(key, options.group, configuration),
      value,
    ),
  );
}

/** Without `prune`, an entry that the file does not list is kept: it may have been added with `ts add group`. */
export function applyFile(io: Io, options: PruneOptions, file: string): Promise<number> {
  const wanted = readProposalFile(file);
  return change(
    io,
    { ...options, reason: options.reason ?? printable(`applied ${file}`).slice(0, 256) },
    ({ configuration }) => {
      const merged = SECTIONS.flatMap((section) => {
        const listed = wanted[section] ?? (section === 'groups' ? null : []);
        const kept = options.prune === true ? [] : unlistedIn(wanted, configuration, section);
        return Array.isArray(listed) ? [[section, [...(listed as unknown[]), ...kept]] as const] : [];
      });
      return { ...wanted, ...Object.fromEntries(merged) };
    },
  );
}

/** The members of a led group stay as they are. Without `prune`, so do the groups that were added since. */
export function rollBack(io: Io, options: PruneOptions, revision: string): Promise<number> {
  return change(io, { ...options, reason: options.reason ?? `rollback to revision ${Number(revision)}` }, (current) => {
    const earlier = documentAt(current, revision);
    const led = current.configuration.groups.filter(
      (group) => !isWatched(group, []) && earlier.groups.some(({ name }) => name === group.name),
    );
    const added = current.configuration.groups.filter(
      (group) => !earlier.groups.some(({ name }) => name === group.name),
    );
    const wanted: ClusterDocument = {
      ...earlier,
      groups: [...earlier.groups, ...(options.prune === true ? [] : added)],
    };
    return led.reduce((each, group) => withValue(each, ['groups', group.name, 'servers'], group['servers']), wanted);
  });
}

interface AddOptions extends Options {
  readonly servers: string | undefined;
  readonly engine: string | undefined;
  readonly set: readonly string[] | undefined;
}

export function addGroup(io: Io, options: AddOptions, name: string): Promise<number> {
  const { servers, engine, set = [] } = options;
  const base =
    servers === undefined
      ? groupInFile(localConfigFile(io, options), name)
      : { name, servers: servers.split(/\s*,\s*/) };
  const added = set.reduce<ClusterDocument>(
    (document, pair) => {
      const [, key, text] = /^([^=]+)=(.*)$/s.exec(pair) ?? [];
      if (key === undefined || text === undefined)
        throw new AppError('E_USAGE', `--set needs KEY=VALUE, not "${pair}"`, {
          hint: 'For example: --set down_after=3s',
        });
      return withValue(document, ['groups', name, ...key.split('.')], readValue(key, text));
    },
    { groups: [{ ...base, ...(engine === undefined ? {} : { engine }) }] },
  );
  return change(io, options, ({ configuration }) => {
    const existing = { groups: configuration.groups.filter((group) => group.name === name) };
    if (existing.groups.length === 0) return { ...configuration, groups: [...configuration.groups, ...added.groups] };
    const changes = differences(existing, inOrderOf(existing, sharedPartOf(added)));
    if (changes.length === 0) return configuration;
    const hint = [...changes.map(differenceText), 'To change it, use ts config set or ts config edit.'].join('\n');
    throw new AppError('E_USAGE', `the group ${name} exists already, with other settings`, { hint });
  });
}

export function printChange(io: Io, { json }: Options, result: ConfigChangeDocument): void {
  if (json === true) return void io.stdout.write(renderJson(result));
  for (const warning of result.warnings) io.stderr.write(`warning: ${printable(warning)}\n`);
  io.stdout.write(
    `${[...result.changes.map((each) => printable(differenceText(each))), printableLines(result.text)].join('\n')}\n`,
  );
}

async function change(io: Io, options: Options, edit: ConfigEdit): Promise<number> {
  printChange(io, options, await withMonitor(io, options, (client) => editConfig(client, edit, options)));
  return EXIT.ok;
}

/** Null unless the key has the form `notifications.NAME.KEY`, or `notifications.NAME` for a removal. */
function receiverPathOf(key: string, value: unknown, configuration: ClusterDocument): readonly string[] | null {
  if (key.split('.')[0] !== 'notifications') return null;
  const names = entriesIn(configuration, 'notifications').map(({ name }) => name);
  const [name] = names
    .filter((each) => `${key}.`.startsWith(`notifications.${each}.`))
    .toSorted((a, b) => b.length - a.length);
  if (name === undefined) {
    const known = names.length === 0 ? 'The cluster has no receivers.' : `The receivers are ${names.join(', ')}.`;
    throw new AppError('E_USAGE', `${key} does not name a receiver`, {
      hint: `${known} To add one, see docs/guides/notifications.md`,
    });
  }
  const keys = key.slice(`notifications.${name}`.length).split('.').slice(1);
  if (keys[0] === 'name' || (keys.length === 0 && value !== undefined))
    throw new AppError('E_USAGE', `${key} is not a setting`, { hint: `For example: notifications.${name}.events` });
  return ['notifications', name, ...keys];
}

/** Accepts a key of the selected group, or the full form that differences are printed in. */
function pathOf(
  key: string,
  selected: string | undefined,
  configuration: ConfigDocument['configuration'],
): readonly string[] {
  const names = configuration.groups.map(({ name }) => name);
  const [prefixed] = names.filter((name) => key.startsWith(`groups.${name}.`)).toSorted((a, b) => b.length - a.length);
  const group =
    prefixed ??
    (key.startsWith('groups.') ? key.split('.')[1] : selected) ??
    (names.length === 1 ? names[0] : undefined);
  if (key.startsWith('monitor.'))
    throw new AppError('E_USAGE', `${key} is a setting of one host`, {
      hint: 'Change it in quorate.yaml there, and run: systemctl reload quorated',
    });
  if (group === undefined)
    throw new AppError('E_USAGE', `this cluster has ${names.length} groups; select one`, {
      hint: `Add --group, one of: ${names.join(', ')}.`,
    });
  requireGroup(group, configuration);
  const keys = key.slice(prefixed === undefined ? 0 : `groups.${prefixed}.`.length).split('.');
  if (keys[0] === 'name' || keys[0] === 'groups')
    throw new AppError('E_USAGE', `${key} is not a setting`, {
      hint: 'Use ts add group NAME and ts remove group NAME.',
    });
  return ['groups', group, ...keys];
}

function requireGroup(name: string, { groups }: ClusterDocument): void {
  if (groups.some((group) => group.name === name)) return;
  const hint =
    groups.length === 0
      ? 'The cluster has no groups.'
      : `The groups are ${groups.map((group) => group.name).join(', ')}.`;
  throw new AppError('E_UNKNOWN_GROUP', `there is no group "${name}"`, { hint });
}

function readValue(key: string, text: string): unknown {
  const {
    data,
    problems: [problem],
  } = parseSource(text);
  if (problem === undefined && data !== null) return data;
  throw new AppError('E_USAGE', `the value of ${key} is not valid YAML: ${problem?.text ?? 'it is empty'}`, {
    hint: "Write it as in quorate.yaml, such as 3s or '[10.0.0.7]'. To return to the default, use ts config unset KEY.",
  });
}

function groupInFile(file: string, name: string): Named {
  const found = groupsIn(readProposalFile(file)).find((group) => group.name === name);
  if (found !== undefined) return found;
  throw new AppError('E_USAGE', `${file} has no group "${name}"`, {
    hint: 'Add it there, or list its servers with --servers.',
  });
}
