// Combines the cluster configuration with this host's file into the configuration that the monitor runs.

import { hostOf, serverId, type MonitorId } from '../../../sentinel/index.js';
import { likelyEngine } from '../../engines/registry.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { crossIssues } from '../checks/cross-checks.js';
import type { GroupConfig, MonitorConfig, ReceiverConfig } from '../config.js';
import { withRotations } from '../file/live-files.js';
import { mappingAt, type Mapping } from '../file/path.js';
import { describeIssue, fromSchema, type Issue } from '../file/problem.js';
import { configSchema, type ConfigTree } from '../file/schema.js';
import type { Source } from '../file/source.js';
import type { HostFile } from '../load.js';
import { resolveConfig } from '../resolve.js';
import {
  entriesIn,
  groupsIn,
  isSection,
  joinEntry,
  serversIn,
  sharedKeysIn,
  sharedPartOf,
  type ClusterDocument,
  type Named,
  type Section,
} from '../file/document.js';
import { credentialFinder, type StoredCredential } from './stored-credentials.js';

/** What the cluster contributes. */
export interface Shared {
  readonly document: ClusterDocument;
  /** All hosts of the cluster. */
  readonly hosts: readonly MonitorId[];
  /** Removed hosts. The document lists their servers until the next revision. */
  readonly formerHosts?: readonly MonitorId[];
  /** The groups that have a group state. Only a host that has the cluster secret can join one. */
  readonly formed?: readonly string[];
  /** They count only where this host's file has none. */
  readonly credentials?: readonly StoredCredential[];
}

export interface Effective {
  /** Has only the groups and receivers that can run on this host. */
  readonly config: MonitorConfig;
  /** The combined keys of those groups, in the syntax of the file. */
  readonly entries: ReadonlyMap<string, Named>;
  /** Why each other group cannot run here. */
  readonly unusable: ReadonlyMap<string, string>;
  /** Why this host cannot send to each other receiver. */
  readonly unusableReceivers: ReadonlyMap<string, string>;
}

/**
 * A rule that relates several values was checked when the revision was stored. It never stops a group later, when a
 * change of members may have broken it.
 */
export function effectiveConfig(file: HostFile, shared: Shared): Effective {
  const data = combined(file, shared);
  const { parsed, invalid, related } = issuesIn(data);
  const ofGroups = problemsByName('groups', [...invalid, ...related.filter((each) => isAboutHost(each, data))], data);
  const unusable = new Map([...passwordProblems(file, shared), ...ofGroups]);
  const unusableReceivers = problemsByName('notifications', [...invalid, ...related], data);
  const ownEntry = ownEntries(file);
  const usable = data.groups.filter(({ name }) => !unusable.has(name));
  const groups = usable.map((group) => withOwnServer(group, ownEntry(group), file));
  const notifications = data.notifications.filter(({ name }) => !unusableReceivers.has(name));
  const isAsParsed =
    groups.length === data.groups.length && groups.every((group, index) => group === data.groups[index]);
  const tree = isAsParsed && unusableReceivers.size === 0 ? parsed : undefined;
  const resolved = resolveConfig(tree ?? configSchema.parse({ ...data, groups, notifications }), file.external);
  const credentialsOf = credentialSource(file, shared);
  const secretOf = secretSource(file, shared);
  const config = {
    ...resolved,
    groups: resolved.groups.map((group) => ({ ...group, ...credentialsOf(group) })),
    notifications: resolved.notifications.map((receiver) => ({ ...receiver, secret: secretOf(receiver) })),
  };
  return { config, entries: new Map(groups.map((group) => [group.name, group])), unusable, unusableReceivers };
}

/** The first problem of each entry of the section. */
function problemsByName(section: Section, issues: readonly Issue[], data: Combined): ReadonlyMap<string, string> {
  const problems = new Map<string, string>();
  for (const issue of issues.toReversed()) {
    const entry = data[section][Number(issue.path[1])];
    if (issue.path[0] === section && entry !== undefined) problems.set(entry.name, issueText(issue, data));
  }
  return problems;
}

/** Everything that is wrong with the document on this host, as lines of the form `key: problem; hint`. */
export function documentProblems(file: HostFile, shared: Shared): readonly string[] {
  const data = combined(file, shared);
  const { invalid, related } = issuesIn(data);
  const ownHint = `; this key belongs in the entry of the same name in ${file.path}, followed by: systemctl reload quorated`;
  return [
    ...[...invalid, ...related].map((issue) => issueText(issue, data) + (isOwnKey(issue, data) ? ownHint : '')),
    ...passwordProblems(file, shared).values(),
  ];
}

/** By group. Whoever may change the document must not obtain a password by listing a machine of their own. */
function passwordProblems(file: HostFile, shared: Shared): ReadonlyMap<string, string> {
  const { document, hosts, formerHosts = [], formed } = shared;
  const [ownEntry, formedNames] = [ownEntries(file), new Set(formed)];
  const storedFor = credentialFinder(shared.credentials ?? [], 'groups');
  const problems = document.groups.flatMap((group) => {
    const entry = ownEntry(group);
    const isInFile = entry?.['auth'] !== undefined;
    const listed = isInFile ? serversIn(sharedPartOf({ groups: [entry] }).groups[0]) : storedFor(group)?.servers;
    if (listed === undefined || formedNames.has(group.name)) return [];
    const trusted = [...listed.map(serverId), ...hosts, ...formerHosts].map(hostOf);
    const ports = listed.map((server) => splitAddress(server).port);
    const foreign = serversIn(group).filter(
      (server) =>
        !trusted.includes(hostOf(serverId(server))) || !(isInFile || ports.includes(splitAddress(server).port)),
    );
    const reason = isInFile
      ? `is neither on a host of the cluster nor in ${file.path}; list the server there on each host, and run: systemctl reload quorated`
      : `it was not given for; run: ts add group ${group.name} --servers LIST --password-file FILE`;
    const problem = `groups.${group.name}.servers: its password is not sent to ${foreign.join(', ')}, which ${reason}`;
    return foreign.length === 0 ? [] : [[group.name, problem] as const];
  });
  return new Map(problems);
}

/** The entry of this host's file that supplies the group's own keys, if it has one for the same engine. */
export type OwnEntry = (group: Named) => Named | undefined;

export function ownEntries({ data }: HostFile): OwnEntry {
  const entries = new Map(groupsIn(data).map((entry) => [entry.name, entry]));
  return ({ name, engine }) => {
    const entry = entries.get(name);
    return likelyEngine(entry?.['engine']).name === engine ? entry : undefined;
  };
}

type Combined = Mapping & Readonly<Record<Section, readonly Named[]>>;

function combined(file: HostFile, { document, hosts, credentials = [] }: Shared): Combined {
  const monitor = { ...mappingAt(file.data, ['monitor']), peers: hosts };
  const [ownEntry, passwordFor] = [ownEntries(file), credentialFinder(credentials, 'groups')];
  const groups = document.groups.map((group) => {
    const stored = passwordFor(group);
    // The entry changes when the operator gives another password, but not in a rotation.
    const auth = stored && { ...(stored.user !== null && { user: stored.user }), password: `#${stored.revision}` };
    return joinEntry('groups', group, { ...(auth && { auth }), ...ownEntry(group) });
  });
  const urlFor = credentialFinder(credentials, 'notifications');
  const notifications = entriesIn(document, 'notifications').map((receiver) => {
    const stored = urlFor(receiver);
    return joinEntry('notifications', receiver, ownReceiver(file, receiver) ?? (stored && { url: stored.url }));
  });
  return { ...file.data, monitor, groups, notifications };
}

function ownReceiver({ data }: HostFile, receiver: Named): Named | undefined {
  return entriesIn(data, 'notifications').find(({ name, type }) => name === receiver.name && type === receiver['type']);
}

/** Whether this host would ignore a stored credential, because its file has one for the same entry. */
export function isShadowed(file: HostFile, { section, name, kind }: StoredCredential): boolean {
  if (section === 'notifications') return ownReceiver(file, { name, type: kind }) !== undefined;
  return ownEntries(file)({ name, engine: kind })?.['auth'] !== undefined;
}

/** `invalid`: values that cannot be parsed. `related`: violated rules that involve several keys. */
function issuesIn(data: Combined): {
  parsed: ConfigTree | undefined;
  invalid: readonly Issue[];
  related: readonly Issue[];
} {
  const { data: parsed, error } = configSchema.safeParse(data);
  const invalid = (error?.issues ?? []).flatMap((issue) => fromSchema(issue, sourceOf(data)));
  return { parsed, invalid, related: crossIssues(data) };
}

/** The shared keys that can conflict with a host's own: with its hooks, or with its watchdog device. */
const HOST_DEPENDENT_KEYS: readonly unknown[] = ['address_mode', 'lease', 'down_after'];

/** Whether the group lacks something that only this host's file can supply, or conflicts with that file. */
function isAboutHost(issue: Issue, data: Combined): boolean {
  return isOwnKey(issue, data) || HOST_DEPENDENT_KEYS.includes(issue.path[2]);
}

function isOwnKey({ path: [section, index, ...keys], isAboutKey }: Issue, data: Combined): boolean {
  if (!isSection(section) || keys.length === 0 || isAboutKey === true) return false;
  const key = `${keys.join('.')}.`;
  return !sharedKeysIn(section, data[section][Number(index)] ?? {}).some((shared) => key.startsWith(`${shared}.`));
}

/** Entries are identified by name, because the document has no line numbers. */
function issueText(issue: Issue, data: Combined): string {
  const { text } = describeIssue(issue, sourceOf(data));
  return text.replace(
    /(groups|notifications)\[(\d+)]/g,
    (_, section: Section, index: string) => `${section}.${data[section][Number(index)]?.name ?? index}`,
  );
}

function sourceOf(data: unknown): Source {
  const nowhere = () => ({ line: 0, column: 0 });
  return { data, problems: [], locate: nowhere, locateKey: nowhere };
}

/** A host that is about to join must already supervise its server, if no other monitor can. */
function withOwnServer(group: Named, entry: Named | undefined, file: HostFile): Named {
  const kind = likelyEngine(group['engine']);
  if (kind.elects !== 'monitors' || kind.actsFrom !== 'own-host') return group;
  const isHere = (server: string): boolean => splitAddress(server).host === file.config.address;
  const servers = serversIn(group);
  const own = serversIn(sharedPartOf({ groups: [entry] }).groups[0]).filter(isHere);
  return servers.some(isHere) ? group : { ...group, servers: [...servers, ...own] };
}

/** Those of the file were read from other files, and are found by the position of the group in the host's file. */
function credentialSource(file: HostFile, { credentials = [] }: Shared) {
  const ofFile = new Map(file.config.groups.map((group) => [group.name, group]));
  const storedFor = credentialFinder(credentials, 'groups');
  return ({ name, engine }: GroupConfig): Pick<GroupConfig, 'auth' | 'tls'> => {
    const [own, stored] = [ofFile.get(name), storedFor({ name, engine })];
    const { auth = null, tls = null } = own?.engine === engine ? own : {};
    const source = { group: name, readKeyring: file.readKeyring };
    return { auth: auth ?? (stored === undefined ? null : withRotations(stored, source)), tls };
  };
}

/** A password of the file is never sent to a URL of the cluster. */
function secretSource({ config }: HostFile, { credentials = [] }: Shared) {
  const storedFor = credentialFinder(credentials, 'notifications');
  return ({ name, type }: ReceiverConfig): string | null => {
    const own = config.notifications.find((each) => each.name === name && each.type === type);
    return (own ?? storedFor({ name, type }))?.secret ?? null;
  };
}
