// Fields whose values have several parts: addresses, peers, commands, mail servers and tracked objects.

import { isIPv4, isIPv6 } from 'node:net';
import {
  line,
  list,
  valid,
  invalid,
  first,
  oneOf,
  parseInteger,
  type LineField,
  type ListField,
  type Parsed,
} from './field.js';

const SCOPES = ['site', 'link', 'host', 'nowhere', 'global'];
const FLAG_OPTIONS = ['home', '-nodad', 'mngtmpaddr', 'noprefixroute', 'autojoin', 'no_track', 'use_vmac'];
const VALUE_OPTIONS = ['dev', 'scope', 'label', 'brd', 'broadcast', 'peer', 'preferred_lft', 'track_group'];

const COMMAND_HINT = 'expected the path of a program, in double quotes if it has arguments';

/** Returns null if the text is not an IP address, or has a zone (`%eth0`). */
export function familyOf(address: string): 4 | 6 | null {
  if (isIPv4(address)) return 4;
  return isIPv6(address) && !address.includes('%') ? 6 : null;
}

/** An entry of `virtual_ipaddress` or `static_ipaddress`. */
export interface AddressLine {
  readonly address: string;
  /** Null means a single address: 32 or 128. */
  readonly prefixLength: number | null;
  /** Null means the instance's interface. */
  readonly device: string | null;
  /** The remaining words, such as `label eth0:1`. */
  readonly options: readonly string[];
}

/** An entry of `unicast_peer`: a host that receives advertisements. */
export interface PeerLine {
  readonly address: string;
  /** `min_ttl` and `max_ttl` with their values. */
  readonly options: readonly string[];
}

export function addressField(): LineField<string> {
  return line({ parse: first(parseAddress), words: (value) => [value] });
}

export function addressList(): ListField<AddressLine> {
  return list({ parse: parseAddressLine, words: addressWords });
}

export function peerList(): ListField<PeerLine> {
  return list({ parse: parsePeer, words: ({ address, options }) => [address, ...options] });
}

/** A program that keepalived runs. */
export interface Command {
  /** The path and arguments, separated by whitespace. Single quotes group words. */
  readonly command: string;
  /** Null means the `script_user` of `global_defs`. */
  readonly user: string | null;
  /** Null means the user's primary group. */
  readonly group: string | null;
}

export interface MailServer {
  readonly host: string;
  /** Null means 25. */
  readonly port: number | null;
}

export function commandField(): LineField<Command> {
  return line<Command>({
    parse: ([command, user = null, group = null]) => {
      if (command === undefined || command === '') return invalid('has no value', COMMAND_HINT);
      const isBalanced = command.split("'").length % 2 === 1;
      return isBalanced
        ? valid({ command, user, group })
        : invalid(`has an unclosed single quote`, 'add the closing quote');
    },
    words: ({ command, user, group }) => [command, user, group].filter((word) => word !== null),
  });
}

export function mailServerField(): LineField<MailServer> {
  return line<MailServer>({
    parse: ([host, port]) => {
      if (host === undefined || host === '') return invalid('has no value', 'expected a host and an optional port');
      if (port === undefined) return valid({ host, port: null });
      const number = Number(port);
      const isPort = /^\+?\d+$/.test(port) && number >= 1 && number <= 65_535;
      return isPort
        ? valid({ host, port: number })
        : invalid(`has the port '${port}'`, 'expected an integer from 1 to 65535');
    },
    words: ({ host, port }) => (port === null ? [host] : [host, String(port)]),
  });
}

/** How much a tracked object changes the priority. */
export interface Weight {
  /** With 0, the object does not change the priority, but determines whether the instance may run at all. */
  readonly weight: number;
  readonly isReversed: boolean;
}

/** An object that an instance tracks, by name. */
export interface Tracked {
  readonly name: string;
  /** Null means the weight in the object's definition. */
  readonly weight: Weight | null;
}

/** The initial content of a track file. */
export interface InitFile {
  readonly value: number;
  /** Whether an existing file is replaced, too. */
  readonly overwrites: boolean;
}

/** `weight N [reverse]` of a script, a file or a process. */
export function weightField(limit: number): LineField<Weight> {
  return line({ parse: (given) => parseWeight(given, limit), words: weightWords });
}

/** The names of tracked objects, each with an optional weight. */
export function trackedList(limit: number): ListField<Tracked> {
  return list({
    parse: (given) => parseTracked(given, limit),
    words: ({ name, weight }) => (weight === null ? [name] : [name, 'weight', ...weightWords(weight)]),
  });
}

/** `init_file [N] [overwrite]`. */
export function initFileField(): LineField<InitFile> {
  return line({
    parse: parseInitFile,
    words: ({ value, overwrites }) => (overwrites ? [String(value), 'overwrite'] : [String(value)]),
  });
}

function parseAddress(word: string): Parsed<string> {
  return familyOf(word) === null
    ? invalid(`is '${word}'`, 'expected an IPv4 or IPv6 address, such as 10.0.0.5')
    : valid(word);
}

function parseAddressLine([first = '', ...options]: readonly string[]): Parsed<AddressLine> {
  const [address = '', prefix = ''] = first.split('/');
  const family = familyOf(address);
  if (family === null || first.split('/').length > 2) {
    return invalid(`contains '${first}'`, 'expected an address in CIDR notation, such as 10.0.0.100/32');
  }
  const length = prefix === '' ? null : parseInteger(prefix, 0, family === 4 ? 32 : 128);
  if (length !== null && !length.isValid)
    return invalid(`contains '${first}', whose prefix ${length.what}`, length.hint);
  const problem = problemOfOptions(options);
  if (problem !== null) return problem;
  const device = options.indexOf('dev');
  return valid({
    address,
    prefixLength: length?.value ?? null,
    device: device === -1 ? null : (options[device + 1] ?? null),
    options: device === -1 ? options : options.toSpliced(device, 2),
  });
}

function problemOfOptions(options: readonly string[]): Parsed<never> | null {
  const seen = new Set<string>();
  for (let at = 0; at < options.length; at += 1) {
    const option = options[at] ?? '';
    if (FLAG_OPTIONS.includes(option)) continue;
    if (!VALUE_OPTIONS.includes(option))
      return invalid(`has the unknown option '${option}'`, oneOf([...VALUE_OPTIONS, ...FLAG_OPTIONS]));
    const value = options[at + 1];
    if (value === undefined) return invalid(`has the option '${option}' without a value`, 'add a value');
    if (seen.has(option)) return invalid(`has the option '${option}' twice`, 'remove the duplicate');
    if (option === 'scope' && !SCOPES.includes(value) && !parseInteger(value, 0, 255).isValid) {
      return invalid(`has the scope '${value}'`, oneOf(SCOPES));
    }
    seen.add(option);
    at += 1;
  }
  return null;
}

function addressWords({ address, prefixLength, device, options }: AddressLine): readonly string[] {
  const whole = prefixLength === null ? address : `${address}/${prefixLength}`;
  return [whole, ...(device === null ? [] : ['dev', device]), ...options];
}

function parsePeer([word = '', ...options]: readonly string[]): Parsed<PeerLine> {
  const [address = ''] = word.split('/');
  if (familyOf(address) === null)
    return invalid(`contains '${word}'`, 'expected the IP address of another host, such as 10.0.0.6');
  for (let at = 0; at < options.length; at += 2) {
    const option = options[at] ?? '';
    if (option !== 'min_ttl' && option !== 'max_ttl')
      return invalid(`has the unknown option '${option}'`, 'expected min_ttl or max_ttl');
    const limit = parseInteger(options[at + 1] ?? '', 0, 255);
    if (!limit.isValid) return invalid(`option ${option} ${limit.what}`, limit.hint);
  }
  return valid({ address: word, options });
}

function parseWeight([number, direction]: readonly string[], limit: number): Parsed<Weight> {
  if (number === undefined) return invalid('has no value', `expected an integer from ${-limit} to ${limit}`);
  const weight = parseInteger(number, -limit, limit);
  if (!weight.isValid) return weight;
  if (direction !== undefined && direction !== 'reverse' && direction !== 'noreverse') {
    return invalid(`has the unknown option '${direction}'`, 'expected reverse or nothing');
  }
  return valid({ weight: weight.value, isReversed: direction === 'reverse' });
}

function weightWords({ weight, isReversed }: Weight): readonly string[] {
  return isReversed ? [String(weight), 'reverse'] : [String(weight)];
}

function parseTracked([name = '', option, ...rest]: readonly string[], limit: number): Parsed<Tracked> {
  if (option === undefined) return valid({ name, weight: null });
  if (option !== 'weight')
    return invalid(`has the unknown option '${option}' after '${name}'`, 'expected weight N or nothing');
  const weight = parseWeight(rest, limit);
  return weight.isValid
    ? valid({ name, weight: weight.value })
    : invalid(`weight for '${name}' ${weight.what}`, weight.hint);
}

function parseInitFile(given: readonly string[]): Parsed<InitFile> {
  let value = 0;
  for (const word of given) {
    if (word === 'overwrite') continue;
    const number = parseInteger(word, -2_147_483_648, 2_147_483_647);
    if (!number.isValid) return invalid(`has the unknown option '${word}'`, 'expected an integer, overwrite, or both');
    value = number.value;
  }
  return valid({ value, overwrites: given.includes('overwrite') });
}
