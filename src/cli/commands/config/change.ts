// The commands that derive a new cluster configuration from the one in force. The monitors validate the result.

import { statSync } from 'node:fs';
import { basename } from 'node:path';
import type { ConfigChangeDocument, ConfigDocument } from '../../../api/config.js';
import { isWatched } from '../../../config/checks/watched-checks.js';
import { completed } from '../../../config/cluster/applied-files.js';
import { differenceText, keptText, withValue } from '../../../config/cluster/changes.js';
import { entriesIn, type ClusterDocument, type Named } from '../../../config/file/document.js';
import { requireShared } from '../../../config/cluster/proposal.js';
import { parseSource } from '../../../config/file/source.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { printable, printableLines } from '../../../platform/values/printable.js';
import { editConfig, type ConfigOptions } from '../../client/cluster-config.js';
import { withMonitor, type ChangeOptions } from '../../client/session.js';
import { withConsent } from '../../terminal/confirm.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { readProposalFile } from './proposal-file.js';
import { addedRights, bodyOf, type Proposal } from './proposal.js';
import { documentAt } from './show.js';

export type Options = ChangeOptions & ConfigOptions;
type PruneOptions = Options & { readonly prune: boolean | undefined };
type Edit = (current: ConfigDocument) => Proposal;

/** An undefined value removes the key. */
export function setKey(io: Io, options: Options, key: string, text: string | undefined): Promise<number> {
  const value = text === undefined ? undefined : readValue(key, text);
  return change(io, options, ({ configuration: current }) => {
    const path = receiverPathOf(key, value, current) ?? pathOf(key, options.group, current);
    const typed = withValue(withValue({ groups: [] }, path.slice(0, 2), { name: path[1] }), path, value);
    requireShared(completed(typed, current));
    const configuration = withValue(current, path, value);
    return { configuration, rights: addedRights(typed, configuration, current) };
  });
}

/** The monitor merges the file. It knows the file by the last part of its path, and a pipe by no name. */
export function applyFile(io: Io, options: PruneOptions, path: string): Promise<number> {
  const configuration = readProposalFile(path);
  const file = path !== '-' && statSync(path).isFile() ? printable(basename(path)) : '';
  const prune = options.prune === true;
  if (prune && !('groups' in configuration))
    throw new AppError('E_CONFIG', `${path} lists no groups`, { hint: 'To remove all groups, write: groups: []' });
  const reason = options.reason ?? printable(`applied ${path}`).slice(0, 256);
  return change(io, { ...options, reason }, ({ configuration: current }) => {
    const whole = completed(configuration, current);
    requireShared(whole);
    return { configuration, file, prune, rights: addedRights(configuration, whole, current) };
  });
}

/** The members of a led group stay as they are. Without `prune`, so do the groups that were added since. */
export function rollBack(io: Io, options: PruneOptions, revision: string): Promise<number> {
  return change(io, { ...options, reason: options.reason ?? `rollback to revision ${Number(revision)}` }, (current) => {
    const earlier = documentAt(current, revision);
    const isEarlier = (group: Named): boolean => earlier.groups.some(({ name }) => name === group.name);
    const { groups } = current.configuration;
    const added = options.prune === true ? [] : groups.filter((group) => !isEarlier(group));
    const configuration = groups
      .filter((group) => isEarlier(group) && !isWatched(group, []))
      .reduce<ClusterDocument>((each, group) => withValue(each, ['groups', group.name, 'servers'], group['servers']), {
        ...earlier,
        groups: [...earlier.groups, ...added],
      });
    // The history comes from the monitor, so root signs nothing in it.
    return { configuration, rollback: true };
  });
}

export function printChange(io: Io, { json }: Options, result: ConfigChangeDocument): void {
  if (json === true) return void io.stdout.write(renderJson(result));
  const { warnings, kept = [], changes, text } = result;
  for (const warning of [...warnings, ...kept.map(keptText)]) io.stderr.write(`warning: ${printable(warning)}\n`);
  io.stdout.write(`${[...changes.map((each) => printable(differenceText(each))), printableLines(text)].join('\n')}\n`);
}

export async function change(io: Io, options: Options, edit: Edit): Promise<number> {
  printChange(io, options, await submit(io, options, edit));
  return EXIT.ok;
}

/** Asks about the consequences that need a confirmation. */
export function submit(io: Io, options: Options, edit: Edit): Promise<ConfigChangeDocument> {
  return withConsent(io, options.yes, (yes) =>
    withMonitor(io, options, (client) =>
      editConfig(
        client,
        (current) => bodyOf(io, options, edit(current), { monitor: client.monitor, publicKey: current.public_key }),
        { ...options, yes },
      ),
    ),
  );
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
      hint: `${known} To add one, run: ts add receiver NAME URL`,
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
  if (key.startsWith('monitor.'))
    throw new AppError('E_USAGE', `${key} is a setting of one host`, {
      hint: 'Change it in quorate.yaml there, and run: systemctl reload quorated',
    });
  const group = selectGroup(prefixed ?? (key.startsWith('groups.') ? key.split('.')[1] : selected), configuration).name;
  const keys = key.slice(prefixed === undefined ? 0 : `groups.${prefixed}.`.length).split('.');
  if (keys[0] === 'name' || keys[0] === 'groups')
    throw new AppError('E_USAGE', `${key} is not a setting`, {
      hint: 'Use ts add group NAME and ts remove group NAME.',
    });
  return ['groups', group, ...keys];
}

/** The named group, or the only one. Throws AppError E_USAGE or E_UNKNOWN_GROUP. */
export function selectGroup(name: string | undefined, { groups }: ClusterDocument): Named {
  const names = groups.map((group) => group.name).join(', ');
  if (name === undefined && groups.length !== 1) {
    const hint = groups.length === 0 ? 'First run: ts add group NAME' : `Add --group, one of: ${names}.`;
    throw new AppError('E_USAGE', `this cluster has ${groups.length} groups; select one`, { hint });
  }
  const found = groups.find((group) => (name ?? group.name) === group.name);
  if (found !== undefined) return found;
  const hint = groups.length === 0 ? 'The cluster has no groups.' : `The groups are ${names}.`;
  throw new AppError('E_UNKNOWN_GROUP', `there is no group "${name}"`, { hint });
}

export function readValue(key: string, text: string): unknown {
  const {
    data,
    problems: [problem],
  } = parseSource(text);
  if (problem === undefined && data !== null) return data;
  throw new AppError('E_USAGE', `the value of ${key} is not valid YAML: ${problem?.text ?? 'it is empty'}`, {
    hint: "Write it as in quorate.yaml, such as 3s or '[10.0.0.7]'. To return to the default, use ts config unset KEY.",
  });
}
