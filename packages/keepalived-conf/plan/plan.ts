// The input to `renderFiles`, which describes hosts and their virtual addresses, and its validation.

import { familyOf } from '../schema/compound-fields.js';
import { writeWord } from '../syntax/words.js';

const MAX_PASSWORD_BYTES = 8;
const MAX_HOSTS = 32;
const MAX_ADVERT_MS = 40_950;

/** Virtual addresses that move together between hosts. The program that writes the track files chooses the holder. */
export interface AddressPlan {
  /** Names the instance and its track file, and is passed to `notifyCommand`. */
  readonly group: string;
  /** In order of preference. */
  readonly hosts: readonly PlannedHost[];
  /** From 1 to 255. It must be unique on the network. */
  readonly virtualRouterId: number;
  /** In CIDR notation, such as `10.0.0.100/32`. IPv4 and IPv6 may be mixed. */
  readonly addresses: readonly string[];
  /** The file on each host that contains `HOLD` or `RELEASE`. Use a file system that is empty after a reboot. */
  readonly trackFile: string;
  /** The advertisement interval. Other hosts detect the holder's failure after three intervals. Default: 1000. */
  readonly advertMs?: number;
  /** Up to 8 bytes, sent in clear text: it prevents mistakes, not attacks. Requires IPv4 and whole seconds. */
  readonly password?: string;
}

export interface PlannedHost {
  readonly name: string;
  /** The address at which the host sends and receives advertisements. */
  readonly address: string;
  readonly interface: string;
}

/** Email notification of state changes. */
export interface MailPlan {
  readonly to: readonly string[];
  readonly from: string;
  /** Use an IP address: keepalived resolves names only at startup. */
  readonly server: string;
  /** Default: 25. */
  readonly port?: number;
  /** Default: 30. */
  readonly timeoutSeconds?: number;
}

/** The content of the files of all hosts. */
export interface FilePlan {
  readonly groups: readonly AddressPlan[];
  readonly mail?: MailPlan;
  /**
   * A program to run on each state change. Its arguments are the transition (`took-address`, `gave-up-address`, `may-
   * not-hold-address` or `keepalived-stopped`) and the group.
   */
  readonly notifyCommand?: string;
  /** The user that runs it. Default: root. */
  readonly notifyUser?: string;
}

/** The track file's value on the host that may hold the addresses. */
export const HOLD = 1;

/** The value on all other hosts. A missing file, or one without a number, has the same effect. */
export const RELEASE = 0;

/** The plan is invalid. The message gives the location, the problem and a hint. */
export class PlanError extends Error {
  override readonly name = 'PlanError';
}

/** Throws `PlanError` for values that keepalived would reject or misinterpret. */
export function checkPlan({ groups, notifyCommand }: FilePlan): void {
  ensure(groups.length > 0, 'groups', 'is empty', 'specify at least one group');
  if (notifyCommand !== undefined) checkPath('notifyCommand', notifyCommand);
  for (const plan of groups) checkGroup(plan, `group ${plan.group}`);
  for (const [index, plan] of groups.entries()) {
    const other = groups.slice(0, index).find((before) => collide(before, plan));
    ensure(
      other === undefined,
      `group ${plan.group}`,
      `has the same name or virtualRouterId as ${other?.group}`,
      'both must be unique',
    );
  }
}

function ensure(isValid: boolean, where: string, what: string, hint: string): void {
  if (!isValid) throw new PlanError(`${where} ${what}; ${hint}`);
}

function collide(a: AddressPlan, b: AddressPlan): boolean {
  const shared = a.hosts.some(({ name }) => b.hosts.some((host) => host.name === name));
  return a.group === b.group || (shared && a.virtualRouterId === b.virtualRouterId);
}

function checkGroup(plan: AddressPlan, where: string): void {
  ensure(/^[\w.-]{1,64}$/.test(plan.group), where, 'has an invalid name', 'use only letters, digits and . _ -');
  const { virtualRouterId: id, advertMs = 1000 } = plan;
  ensure(
    Number.isInteger(id) && id >= 1 && id <= 255,
    where,
    `has virtualRouterId ${id}`,
    'expected an integer from 1 to 255',
  );
  const isInterval = Number.isInteger(advertMs) && advertMs >= 10 && advertMs <= MAX_ADVERT_MS && advertMs % 10 === 0;
  ensure(isInterval, where, `has advertMs ${advertMs}`, `expected a multiple of 10 from 10 to ${MAX_ADVERT_MS}`);
  checkPath(`${where}: trackFile`, plan.trackFile);
  checkHosts(plan, where);
  checkAddresses(plan, where);
  checkPassword(plan, where);
}

function checkPath(where: string, path: string): void {
  const isValid = path.startsWith('/') && writeWord(path) !== null && !/[\s']/.test(path);
  ensure(isValid, where, `is '${path}'`, 'expected an absolute path without spaces or quotes');
}

function checkHosts({ hosts }: AddressPlan, where: string): void {
  ensure(hosts.length >= 2, where, `has too few hosts (${hosts.length})`, 'specify at least two');
  ensure(hosts.length <= MAX_HOSTS, where, `has ${hosts.length} hosts`, `the limit is ${MAX_HOSTS}`);
  for (const [index, host] of hosts.entries()) {
    const place = `${where}: host ${host.name}`;
    ensure(/^[\w.-]{1,255}$/.test(host.name), place, 'has an invalid name', 'use only letters, digits and . _ -');
    ensure(
      /^[^\s/"'!#{}$\\]{1,15}$/.test(host.interface),
      place,
      `has the interface '${host.interface}'`,
      'expected a name of 1 to 15 characters',
    );
    ensure(
      familyOf(host.address) !== null,
      place,
      `has the address '${host.address}'`,
      'expected an IPv4 or IPv6 address',
    );
    const isUnique = hosts.slice(0, index).every(({ name, address }) => name !== host.name && address !== host.address);
    ensure(isUnique, place, 'has the same name or address as another host', 'both must be unique');
    const isSameFamily = familyOf(host.address) === familyOf(hosts[0]?.address ?? '');
    ensure(
      isSameFamily,
      place,
      `has the address ${host.address}, which is not in the same family as the first host's`,
      'use one address family for all hosts',
    );
  }
}

function checkAddresses({ addresses, hosts }: AddressPlan, where: string): void {
  ensure(addresses.length > 0, where, 'has no addresses', "add one, such as '10.0.0.100/32'");
  const family = familyOf(hosts[0]?.address ?? '');
  const hasMain = addresses.some((whole) => familyOf(whole.split('/')[0] ?? '') === family);
  for (const [index, whole] of addresses.entries()) {
    const [address = '', length = '', ...rest] = whole.split('/');
    const own = familyOf(address);
    const isLength = /^\d{1,3}$/.test(length) && Number(length) <= (own === 4 ? 32 : 128) && rest.length === 0;
    ensure(
      own !== null && isLength,
      where,
      `has the address '${whole}'`,
      "expected CIDR notation, such as '10.0.0.100/32'",
    );
    const isUnique = addresses.slice(0, index).every((before) => before.split('/')[0] !== address);
    ensure(isUnique, where, `has the address ${address} twice`, 'remove the duplicate');
    ensure(
      hosts.every((host) => host.address !== address),
      where,
      `has the host address ${address}`,
      'choose an unused address',
    );
  }
  ensure(
    hasMain,
    where,
    'has no virtual address in the same family as its hosts',
    'add one, or give the hosts addresses of the other family',
  );
}

function checkPassword({ password, hosts, advertMs = 1000 }: AddressPlan, where: string): void {
  if (password === undefined) return;
  const isWritable = password !== '' && writeWord(password) !== null;
  ensure(
    isWritable && Buffer.byteLength(password) <= MAX_PASSWORD_BYTES,
    where,
    'has an invalid password',
    'expected 1 to 8 bytes without quotes, backslashes or $',
  );
  ensure(
    familyOf(hosts[0]?.address ?? '') === 4,
    where,
    'has a password with IPv6',
    'remove it: VRRP 3 does not support passwords',
  );
  ensure(
    advertMs % 1000 === 0,
    where,
    `has a password with advertMs ${advertMs}`,
    'a password requires VRRP 2, which supports only whole seconds',
  );
}
