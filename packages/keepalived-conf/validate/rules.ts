// Rules that involve more than one value: required fields, contradictions, and references between blocks.

import { familyOf } from '../schema/compound-fields.js';
import type { Kind, FieldsOf } from '../schema/blocks.js';
import type { Report, Position } from '../syntax/problem.js';
import { entriesOf, type Block } from '../syntax/tree.js';

/** The blocks that define the names in each list. keepalived requires a definition to precede its use. */
const TRACKED: readonly (readonly [list: 'track_script' | 'track_file' | 'track_process', kinds: readonly Kind[]])[] = [
  ['track_script', ['vrrp_script']],
  ['track_file', ['vrrp_track_file', 'track_file']],
  ['track_process', ['vrrp_track_process']],
];

/** The longest interval that fits in a VRRP 3 packet. */
const MAX_V3_INTERVAL_SECONDS = 40.95;
const MAX_PASSWORD_BYTES = 8;

/** A block with its parsed fields. */
export type Checked<K extends Kind = Kind> = {
  readonly [L in K]: {
    readonly kind: L;
    readonly name: string | null;
    readonly fields: FieldsOf<L>;
  } & CheckedPart;
}[K];

export interface CheckedPart {
  readonly block: Block;
  /** The position of each keyword's first occurrence, in source order. */
  readonly positions: ReadonlyMap<string, Position>;
  /** Whether the block contains unparsed text, in which case no field may be reported as missing. */
  readonly hasUnparsedText: boolean;
  readonly report: Report;
}

interface CheckedFile {
  readonly blocks: readonly Checked[];
  /** Whether there is unparsed text at the top level, which could contain any block. */
  readonly hasUnparsedText: boolean;
  readonly report: Report;
}

/** Checks the rules that span several blocks. */
export function checkFile({ blocks, hasUnparsedText }: CheckedFile): void {
  const instances = blocks.filter((block) => block.kind === 'vrrp_instance');
  const groups = blocks.filter((block) => block.kind === 'vrrp_sync_group');
  checkNames(instances);
  checkNames(groups);
  checkRouterIds(instances);
  if (hasUnparsedText) return;
  checkTracked(blocks);
  checkMembers(groups, instances);
  checkScriptSecurity(blocks);
}

type Instance = Checked<'vrrp_instance'>;

/** `globalVersion` is the file's `vrrp_version`. */
export function checkInstance(instance: Instance, globalVersion: number): void {
  checkInterface(instance);
  requireField(instance, 'virtual_router_id', 'virtual_router_id N (1 to 255, the same on all hosts)');
  checkAddresses(instance);
  checkPreemption(instance);
  checkPeers(instance);
  const version = versionOf(instance, globalVersion);
  checkInterval(instance, version);
  checkAuthentication(instance, version);
}

export function checkGlobals(checked: Checked<'global_defs'>): void {
  if (checked.fields.notification_email?.length !== 0 || checked.hasUnparsedText) return;
  reportAt(checked, {
    keyword: 'notification_email',
    what: 'notification_email is empty',
    hint: 'add an email address, or remove the block',
  });
}

export function checkScript(checked: Checked<'vrrp_script'>): void {
  requireField(checked, 'script', 'script "/path/to/program arguments"');
}

export function checkTrackFile(checked: Checked<'vrrp_track_file' | 'track_file'>): void {
  requireField(checked, 'file', 'file /path/to/file');
}

export function checkTrackProcess(checked: Checked<'vrrp_track_process'>): void {
  requireField(checked, 'process', 'process NAME');
  const { process, quorum = 1, quorum_max: max } = checked.fields;
  if (process?.length === 0) {
    reportAt(checked, { keyword: 'process', what: 'process has no value', hint: 'expected process NAME' });
  }
  if (max === undefined || max === 0 || max >= quorum) return;
  reportAt(checked, {
    keyword: 'quorum_max',
    what: `quorum_max is ${max}, less than the quorum of ${quorum}`,
    hint: `expected at least ${quorum}`,
  });
}

function checkNames(blocks: readonly Checked[]): void {
  const names = new Set<string>();
  for (const checked of blocks) {
    const { name, kind } = checked;
    if (name !== null && names.has(name)) {
      reportAt(checked, { keyword: '', what: `${kind} ${name} is defined twice`, hint: 'names must be unique' });
    }
    if (name !== null) names.add(name);
  }
}

/** Two instances with the same ID on one network are indistinguishable, unless they have different peers. */
function checkRouterIds(instances: readonly Checked<'vrrp_instance'>[]): void {
  for (const [index, later] of instances.entries()) {
    const earlier = instances.slice(0, index).find((candidate) => collide(candidate, later));
    if (earlier === undefined) continue;
    reportAt(later, {
      keyword: 'virtual_router_id',
      what: `virtual_router_id ${later.fields.virtual_router_id} is also used by ${earlier.name} on the same interface`,
      hint: 'use a unique ID for each instance on an interface',
    });
  }
}

function collide(a: Checked<'vrrp_instance'>, b: Checked<'vrrp_instance'>): boolean {
  const isSame = (['virtual_router_id', 'interface'] as const).every(
    (field) => a.fields[field] !== undefined && a.fields[field] === b.fields[field],
  );
  const families = [a, b].map(({ fields }) => familyOf(fields.virtual_ipaddress?.[0]?.address ?? ''));
  const hasOwnGroup = [a, b].some(({ block }) =>
    [...entriesOf(block.children)].some(({ keyword }) => keyword === 'mcast_dst_ip'),
  );
  if (!isSame || a.name === b.name || families[0] !== families[1] || hasOwnGroup) return false;
  const [peers = [], others = []] = [a, b].map(({ fields }) =>
    (fields.unicast_peer ?? []).map(({ address }) => address),
  );
  return (peers.length === 0 && others.length === 0) || peers.some((peer) => others.includes(peer));
}

function checkTracked(blocks: readonly Checked[]): void {
  for (const [index, checked] of blocks.entries()) {
    if (checked.kind !== 'vrrp_instance' && checked.kind !== 'vrrp_sync_group') continue;
    for (const [keyword, kinds] of TRACKED) {
      const defined = blocks.slice(0, index).filter(({ kind }) => kinds.includes(kind));
      for (const { name } of checked.fields[keyword] ?? []) {
        if (defined.some((block) => block.name === name)) continue;
        const hint = `define it before this block: ${kinds[0]} ${name} { ... }`;
        reportAt(checked, { keyword, what: `${keyword} refers to '${name}', which is not defined`, hint });
      }
    }
  }
}

function checkMembers(groups: readonly Checked<'vrrp_sync_group'>[], instances: readonly Checked[]): void {
  const names = new Set(instances.map(({ name }) => name));
  const taken = new Set<string>();
  for (const group of groups) {
    const { group: members = [] } = group.fields;
    const reportGroup = (what: string, hint: string): void => reportAt(group, { keyword: 'group', what, hint });
    for (const member of members) {
      if (!names.has(member))
        reportGroup(`there is no vrrp_instance '${member}'`, 'list only instances defined in this file');
      else if (taken.has(member)) reportGroup(`'${member}' is already in a group`, 'list each instance only once');
      taken.add(member);
    }
    if (members.length < 2 && !group.hasUnparsedText)
      reportGroup('the group has fewer than two instances', 'specify at least two');
  }
}

/** With `enable_script_security`, keepalived refuses to run a program as root if another notifier can modify it. */
function checkScriptSecurity(blocks: readonly Checked[]): void {
  const globals = blocks.filter((block) => block.kind === 'global_defs');
  if (globals.some(({ fields }) => fields.enable_script_security === true)) return;
  const notifier = blocks.find(({ positions }) =>
    [...positions.keys()].some((keyword) => /^notify(?:_master|_backup|_fault|_stop)?$/.test(keyword)),
  );
  if (notifier === undefined) return;
  const what = 'programs run without enable_script_security';
  reportAt(notifier, { severity: 'warning', keyword: 'notify', what, hint: 'set it in global_defs, with script_user' });
}

function checkInterface(instance: Instance): void {
  if (instance.fields.unicast_peer === undefined) requireField(instance, 'interface', 'interface NAME');
  else if (!instance.positions.has('interface')) {
    const what = 'interface is missing, which keepalived before 2.3 rejects even with unicast_peer';
    reportAt(instance, { severity: 'warning', keyword: 'interface', what, hint: 'add interface NAME' });
  }
}

function checkAddresses(instance: Instance): void {
  const { virtual_ipaddress: addresses = [] } = instance.fields;
  if (addresses.length === 0 && !instance.hasUnparsedText && !hasUnparsedList(instance)) {
    const hint = 'expected virtual_ipaddress { 10.0.0.100/32 }';
    reportAt(instance, { keyword: 'virtual_ipaddress', what: 'virtual_ipaddress is missing or empty', hint });
  }
  const families = familyOrder(instance);
  const [first] = families;
  for (const { keyword, address } of families) {
    if (first === undefined || familyOf(address) === familyOf(first.address)) continue;
    reportAt(instance, {
      keyword,
      what: `${keyword} contains ${address}, which is not in the same family as ${first.address}`,
      hint: 'use one family per instance, and put the other addresses in virtual_ipaddress_excluded',
    });
  }
}

/** Whether a list contains unparsed text, which could supply any missing item. */
function hasUnparsedList({ block }: Instance): boolean {
  return block.children.some((node) => node.kind === 'block' && node.children.some(({ kind }) => kind === 'verbatim'));
}

/** The addresses that must be of one family, in source order. The first determines the family. */
function familyOrder({ fields, positions }: Instance): { readonly keyword: string; readonly address: string }[] {
  const held: Readonly<Record<string, readonly string[]>> = {
    mcast_src_ip: [fields.mcast_src_ip].filter((address) => address !== undefined),
    unicast_src_ip: [fields.unicast_src_ip].filter((address) => address !== undefined),
    unicast_peer: (fields.unicast_peer ?? []).map(({ address }) => address.split('/')[0] ?? ''),
    virtual_ipaddress: (fields.virtual_ipaddress ?? []).map(({ address }) => address),
  };
  return [...positions.keys()].flatMap((keyword) => (held[keyword] ?? []).map((address) => ({ keyword, address })));
}

function checkPreemption(instance: Instance): void {
  const { state, nopreempt, preempt, preempt_delay: delay = 0, priority } = instance.fields;
  const neverPreempts = nopreempt === true && preempt !== true;
  const violations: readonly (readonly [boolean, string, string, string])[] = [
    [
      neverPreempts && state === 'MASTER',
      'nopreempt',
      'has no effect with state MASTER',
      'use state BACKUP on every host',
    ],
    [neverPreempts && priority === 255, 'nopreempt', 'has no effect with priority 255', 'use priority 254 or less'],
    [
      delay > 0 && state === 'MASTER',
      'preempt_delay',
      'has no effect with state MASTER',
      'use state BACKUP on every host',
    ],
    [delay > 0 && neverPreempts, 'preempt_delay', 'has no effect with nopreempt', 'remove one of them'],
  ];
  for (const [isWrong, keyword, what, hint] of violations) {
    if (isWrong) reportAt(instance, { keyword, what: `${keyword} ${what}`, hint });
  }
}

function checkPeers(instance: Instance): void {
  const { positions, fields, hasUnparsedText } = instance;
  if (hasUnparsedText || hasUnparsedList(instance) || (fields.unicast_peer?.length ?? 0) > 0) return;
  const keyword = ['unicast_peer', 'unicast_src_ip', 'unicast_ttl', 'check_unicast_src'].find((name) =>
    positions.has(name),
  );
  if (keyword === undefined) return;
  const what = keyword === 'unicast_peer' ? 'unicast_peer is empty' : `${keyword} has no effect without unicast_peer`;
  reportAt(instance, { keyword, what, hint: 'list all other hosts, as in unicast_peer { 10.0.0.6 }' });
}

function versionOf(instance: Instance, globalVersion: number): number {
  const [first] = familyOrder(instance);
  if (first !== undefined && familyOf(first.address) === 6) return 3;
  return instance.fields.version ?? globalVersion;
}

function checkInterval(instance: Instance, version: number): void {
  const { advert_int: seconds } = instance.fields;
  if (seconds === undefined) return;
  const isWhole = Number.isInteger(version === 2 ? seconds : Number((seconds * 100).toFixed(6)));
  if (isWhole && (version === 2 || seconds <= MAX_V3_INTERVAL_SECONDS)) return;
  const hint =
    version === 2 ? 'use whole seconds, or version 3' : `use hundredths of a second, up to ${MAX_V3_INTERVAL_SECONDS}`;
  reportAt(instance, { keyword: 'advert_int', what: `advert_int is ${seconds} in VRRP ${version}`, hint });
}

function checkAuthentication(instance: Instance, version: number): void {
  const { authentication, state, priority = 255 } = instance.fields;
  const { auth_type: type, auth_pass: password } = authentication ?? {};
  const invalid = (what: string, hint: string): void => reportAt(instance, { keyword: 'authentication', what, hint });
  if (password !== undefined && Buffer.byteLength(password) > MAX_PASSWORD_BYTES) {
    invalid('auth_pass is longer than 8 bytes', 'shorten it: only the first 8 bytes are used');
  }
  if (type === undefined) return;
  if (password === undefined) invalid('authentication has no auth_pass', 'add auth_pass PASSWORD (at most 8 bytes)');
  else if (version === 3)
    invalid('VRRP 3 does not support authentication', 'use version 2 with IPv4 addresses, or remove authentication');
  // An instance without a priority that starts as master has priority 255.
  if (type === 'AH' && state === 'MASTER' && priority !== 255) {
    invalid('auth_type AH cannot be used with state MASTER', 'use state BACKUP, or auth_type PASS');
  }
}

interface Violation {
  readonly keyword: string;
  readonly what: string;
  readonly hint: string;
  readonly severity?: 'error' | 'warning';
}

/** Reports a problem at its keyword, or at the block if the keyword is absent. */
function reportAt({ block, positions, report }: CheckedPart, { keyword, what, hint, severity }: Violation): void {
  report({ severity: severity ?? 'error', at: positions.get(keyword) ?? block.at, what, hint });
}

/** Reports a missing field, unless it may be in unparsed text. */
function requireField(checked: CheckedPart, keyword: string, example: string): void {
  if (checked.positions.has(keyword) || checked.hasUnparsedText) return;
  reportAt(checked, { keyword, what: `${keyword} is missing`, hint: `add ${example}` });
}
