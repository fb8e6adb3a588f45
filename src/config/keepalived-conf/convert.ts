// Converts a keepalived.conf into a quorate.yaml with groups of `engine: service`. What the file does not say becomes a
// placeholder, which no monitor accepts.

import { readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { findBlocks, formatProblem, parse, readBlock } from 'keepalived-conf';
import type { Block, Document, FieldsOf, Source } from 'keepalived-conf';
import { Document as YamlDocument, isCollection } from 'yaml';
import { AppError } from '../../platform/errors.js';
import { readConfigFile } from '../read.js';
import { differencesIn, type Difference } from './differences.js';
import { convertScripts } from './scripts.js';

interface Instance {
  readonly name: string;
  readonly block: Block;
  readonly fields: FieldsOf<'vrrp_instance'>;
  readonly syncGroup: string | null;
  /** The preferred one first. */
  readonly hosts: readonly string[];
  readonly scripts: NonNullable<FieldsOf<'vrrp_instance'>['track_script']>;
}

const PLACEHOLDERS = {
  '<this-host>': 'the address of the host that this keepalived.conf is from',
  '<other-host>': 'the address of the other host; add any further hosts',
  '<arbiter>': 'a third host, which runs only a monitor. Two hosts cannot tell a failed peer from a failed link',
  '<port>': 'the port of the service; each group needs its own',
  '<interface>': 'the network interface',
};

/** The name decides for a file that only includes others. */
export function isKeepalivedConf({ file, text }: Source): boolean {
  return (
    basename(file) === 'keepalived.conf' ||
    /^[ \t]*(?:@\S+[ \t]+)?(?:global_defs|vrrp_\w+|virtual_server)\b/m.test(text)
  );
}

/**
 * @param configId selects the conditional lines, as keepalived's `-i` does
 * @throws AppError E_CONFIG, E_CONFIG_FILE
 */
export function convertKeepalivedConf({ file, text }: Source, configId: string): string {
  const document = parse({ file, text, configId, read: readIncluded });
  const errors = document.problems.filter(({ severity }) => severity === 'error');
  if (errors.length > 0)
    throw new AppError('E_CONFIG', errors.map(formatProblem).join('\n'), { hint: 'Fix the file and try again.' });
  const found: Difference[] = [];
  const sets = setsOf(instancesIn(document, found), found);
  const ports = new Set<unknown>();
  const groups = sets.map((set) => groupOf(document, set, found, ports));
  const differences = differencesIn(document, found);
  if (groups.length === 0) {
    const hint = 'Only virtual addresses can be converted. If the file is a template, fill it in first.';
    const lines = [`${file} has no vrrp_instance with a valid virtual address`, ...differences];
    throw new AppError('E_CONFIG', lines.join('\n'), { hint });
  }
  const hosts = [...new Set(sets.flatMap(([first]) => first.hosts))];
  const peers = hosts.length < 3 ? [...hosts, '<arbiter>'] : hosts;
  return render({ monitor: { peers, secret_file: 'secret' }, groups }, differences);
}

/** Supports `*` and `?` in the file name. A pattern that matches nothing is reported by the parser. */
function readIncluded(pattern: string, from: string): readonly Source[] {
  const path = resolve(dirname(from), pattern);
  const literal = basename(path).replace(/[^\w*?]/g, '\\$&');
  const wanted = new RegExp(`^(?!\\.)${literal.replaceAll('?', '.').replace(/\*+/g, '.*')}$`);
  return namesIn(dirname(path))
    .filter((name) => wanted.test(name))
    .map((name) => join(dirname(path), name))
    .map((file) => ({ file, text: readConfigFile(file, `It is included by ${from}.`).text }));
}

function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).toSorted();
  } catch {
    return [];
  }
}

function instancesIn(document: Document, found: Difference[]): readonly Instance[] {
  const syncGroups = findBlocks(document, 'vrrp_sync_group').map((block) => readBlock(block, 'vrrp_sync_group'));
  const blocks = findBlocks(document, 'vrrp_instance');
  // With nopreempt, the preferred host says BACKUP too.
  const hasMaster = blocks.some((block) => readBlock(block, 'vrrp_instance').fields.state === 'MASTER');
  return blocks.flatMap((block) => {
    const { name, fields } = readBlock(block, 'vrrp_instance');
    if (name === null || addressesOf(fields).length === 0) {
      found.push({ at: block.at, text: 'vrrp_instance is not converted: it needs a name and a valid virtual address' });
      return [];
    }
    const sync = syncGroups.find((each) => each.fields.group?.includes(name));
    const own = fields.unicast_src_ip ?? fields.mcast_src_ip ?? '<this-host>';
    const peers = (fields.unicast_peer ?? []).map(({ address }) => address).filter((address) => address !== own);
    const others = peers.length === 0 ? ['<other-host>'] : peers;
    const hosts = fields.state === 'MASTER' || !hasMaster ? [own, ...others] : [...others, own];
    const scripts = [...(fields.track_script ?? []), ...(sync?.fields.track_script ?? [])];
    return { name, block, fields, syncGroup: sync?.name ?? null, hosts, scripts };
  });
}

function addressesOf(fields: Instance['fields']) {
  return [...(fields.virtual_ipaddress ?? []), ...(fields.virtual_ipaddress_excluded ?? [])].map((line) => ({
    address: `${line.address}/${line.prefixLength ?? (line.address.includes(':') ? 128 : 32)}`,
    interface: line.device ?? fields.interface ?? '<interface>',
  }));
}

type InstanceSet = readonly [Instance, ...Instance[]];

/** A sync group becomes one group. So do the instances of one service, because a server belongs to only one group. */
function setsOf(instances: readonly Instance[], found: Difference[]): readonly InstanceSet[] {
  const sets = new Map<string, InstanceSet>();
  for (const instance of instances) {
    const { syncGroup, hosts, scripts, fields, block } = instance;
    const tracked = [...scripts, ...(fields.track_process ?? [])].map(({ name }) => name);
    const key = syncGroup ?? JSON.stringify([hosts.toSorted(), tracked.toSorted()]);
    const set = sets.get(key);
    sets.set(key, set === undefined ? [instance] : [...set, instance]);
    if (set === undefined || syncGroup !== null) continue;
    const text = `${instance.name} has the hosts and checks of ${set[0].name}, so their addresses now move together`;
    found.push({ at: block.at, text });
  }
  return [...sets.values()];
}

/** `ports` collects those in use, because two groups cannot have the same server. */
function groupOf(document: Document, set: InstanceSet, found: Difference[], ports: Set<unknown>): object {
  const [{ name, syncGroup, hosts, block }] = set;
  const scripts = set.flatMap((each) => each.scripts);
  if (scripts.length === 0)
    found.push({ at: block.at, text: `${name} tracks no script, but its addresses now need an open port` });
  const { port = '<port>', check } = convertScripts(document, scripts, found);
  const ownPort = ports.has(port) ? '<port>' : port;
  ports.add(port);
  return {
    name: (syncGroup ?? name).replace(/[^\w.-]/g, '-').replace(/^[_.-]+/, ''),
    engine: 'service',
    servers: hosts.map((host) => `${host.includes(':') ? `[${host}]` : host}:${ownPort}`),
    virtual_addresses: set.flatMap(({ fields }) => addressesOf(fields)),
    // Many scripts never fail: they report a dead service by stopping keepalived.
    ...(check && { check: { port, ...check } }),
  };
}

function render(config: { monitor: object; groups: readonly object[] }, differences: readonly string[]): string {
  const yaml = new YamlDocument(config);
  const lists = config.groups.flatMap((_, index) => ['servers', 'check'].map((key) => ['groups', index, key]));
  for (const node of [['monitor', 'peers'], ...lists].map((path) => yaml.getIn(path, true)))
    if (isCollection(node)) node.flow = true;
  const body = yaml.toString({ flowCollectionPadding: false, lineWidth: 0 });
  const head = [
    'Converted from keepalived.conf. Use the same file on every host: see docs/guides/any-service.md.',
    ...Object.entries(PLACEHOLDERS).flatMap(([name, what]) =>
      body.includes(name) ? `Replace ${name} with ${what}.` : [],
    ),
  ];
  const comment = (lines: readonly string[]) => lines.map((line) => `# ${line.replace(/[\r\n]/g, ' ')}\n`).join('');
  return [comment(head), body, comment(differences)].join('\n');
}
