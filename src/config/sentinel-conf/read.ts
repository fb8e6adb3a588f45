// Reads the settings of a sentinel.conf that have a counterpart in quorate.yaml, and reports those that have none.

import { isUtf8 } from 'node:buffer';
import { resolve } from 'node:path';
import { monitorId, serverId, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import { splitWords } from '../../net/resp-codec/words.js';
import { RESP_PORT, canonicalHost, joinAddress, readHost } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import type { LogLevel } from '../config.js';

export interface SentinelConf {
  /** 0: only TLS. */
  port: number;
  /** Numeric addresses, with `0.0.0.0` and `::` for the wildcards. Empty: all. */
  bind: readonly string[];
  announceIp: string | null;
  announcePort: number | null;
  /** The base of relative paths. */
  dir: string;
  /** `requirepass`. */
  password: string | null;
  /** The enabled ACL users that clients may log in as, except for a default user that has just `requirepass`. */
  readonly users: Set<string>;
  /** With which it logs in to the other Sentinels. */
  readonly peerAuth: { user?: string; password?: string };
  readonly tls: SentinelTls;
  logLevel: LogLevel;
  readonly groups: Map<string, SentinelGroup>;
  /** Each directive that was left out, and why. Arguments are not quoted, because they may be passwords. */
  readonly omitted: string[];
}

interface SentinelTls {
  /** 0: clients cannot use TLS. */
  port: number;
  /** `tls-replication`: whether it connects to the servers and to the other Sentinels with TLS. */
  isOutgoing: boolean;
  verifiesClients: boolean;
  /** By directive, without `tls-` and `-file`. */
  readonly files: Partial<Record<(typeof TLS_FILES)[number], string>>;
}

const TLS_FILES = ['cert', 'key', 'ca-cert', 'client-cert', 'client-key'] as const;

export interface SentinelGroup {
  readonly name: string;
  readonly master: ServerId;
  readonly replicas: Set<ServerId>;
  /** The other Sentinels. */
  readonly peers: Set<MonitorId>;
  readonly quorum: number;
  downAfterMs: number;
  parallelSyncs: number;
  /** 0: not set. */
  rebootAfterMs: number;
  readonly auth: { user?: string; password?: string };
  /** Paths, by directive. */
  readonly scripts: Map<string, string>;
  /** New names, by command in upper case. */
  readonly renamed: Map<string, string>;
}

export interface SentinelConfHost {
  readonly readText: (file: string) => string;
  /** One numeric address of a host name, or null. */
  readonly resolveHost: (name: string) => Promise<string | null>;
}

/** Follows `include` lines. An invalid line is reported in `omitted`, not thrown. */
export async function readSentinelConf(file: string, host: SentinelConfHost): Promise<SentinelConf> {
  const conf: SentinelConf = {
    port: RESP_PORT,
    bind: [],
    announceIp: null,
    announcePort: null,
    dir: '/',
    password: null,
    users: new Set(),
    peerAuth: {},
    tls: { port: 0, isOutgoing: false, verifiesClients: true, files: {} },
    logLevel: 'info',
    groups: new Map(),
    omitted: [],
  };
  // Other directives depend on these, wherever they are in the file.
  const rank = ({ name }: Directive) => (['sentinel monitor', 'dir', 'requirepass'].includes(name) ? 0 : 1);
  for (const { location, name, args } of readDirectives(file, host).toSorted((a, b) => rank(a) - rank(b))) {
    try {
      await apply(conf, { name, args: args ?? omit('unbalanced quotes, or text that is not UTF-8') }, host);
    } catch (error) {
      if (!(error instanceof Omission)) throw error;
      conf.omitted.push(`${name} (${location}): ${error.message}`);
    }
  }
  return conf;
}

interface Directive {
  readonly location: string;
  /** In lower case, such as `port` or `sentinel monitor`. */
  readonly name: string;
  /** Null if the line cannot be split into words, or a word is not UTF-8. */
  readonly args: readonly string[] | null;
}

interface Setting {
  readonly name: string;
  readonly args: readonly string[];
}

function readDirectives(file: string, host: SentinelConfHost, parents: readonly string[] = []): Directive[] {
  if (parents.includes(file)) throw new AppError('E_CONFIG', `${file} includes itself`);
  const lines = host.readText(file).split('\n');
  return lines.flatMap((line, index) => {
    const head = /^\s*(sentinel\s+)?([^#\s]\S*)(.*)/is.exec(line);
    if (head === null) return [];
    const name = `${head[1] === undefined ? '' : 'sentinel '}${head[2]}`.toLowerCase();
    const args = readWords(head[3] ?? '');
    const included = name === 'include' ? args?.[0] : undefined;
    if (included !== undefined && !/[*?[]/.test(included)) return readDirectives(included, host, [...parents, file]);
    return [{ location: `line ${index + 1}${parents.length === 0 ? '' : ` of ${file}`}`, name, args }];
  });
}

/** Sentinel rewrites each byte of a non-ASCII character as an escape, so words are split as bytes and then decoded. */
function readWords(text: string): readonly string[] | null {
  const words = splitWords(Buffer.from(text).toString('latin1'))?.map((word) => Buffer.from(word, 'latin1'));
  return words?.every((word) => isUtf8(word)) === true ? words.map(String) : null;
}

type Converters = Readonly<Record<string, () => unknown>>;

async function apply(conf: SentinelConf, { name, args }: Setting, host: SentinelConfHost): Promise<void> {
  const converters = { ...ownConverters(conf, args, host), ...groupConverters(conf, args) };
  if (Object.hasOwn(converters, name)) await converters[name]?.();
  else if (!isIrrelevant({ name, args })) {
    omit(REPLACEMENTS.find(([pattern]) => pattern.test(name))?.[1] ?? 'Quorate has no equivalent');
  }
}

function ownConverters(conf: SentinelConf, args: readonly string[], host: SentinelConfHost): Converters {
  const [first = ''] = args;
  const { tls } = conf;
  const path = () => resolve(conf.dir, first);
  const tlsFiles = TLS_FILES.map((file) => [`tls-${file}-file`, () => first && (tls.files[file] = path())] as const);
  return {
    port: () => (conf.port = integer(first, 0, MAX_PORT)),
    bind: async () => (conf.bind = (await Promise.all(args.map((each) => listenAddress(each, host)))).flat()),
    dir: () => (conf.dir = path()),
    requirepass: () => (conf.password = first || null),
    user: () => addUser(conf, args),
    aclfile: () => {
      for (const { args: rules } of first === '' ? [] : readDirectives(path(), host)) addUser(conf, rules ?? []);
    },
    loglevel: () => (conf.logLevel = LOG_LEVELS.get(first.toLowerCase()) ?? omit('use monitor.log_level')),
    'tls-port': () => (tls.port = integer(first, 0, MAX_PORT)),
    'tls-replication': () => (tls.isOutgoing = /^yes$/i.test(first)),
    'tls-auth-clients': () => (tls.verifiesClients = /^yes$/i.test(first)),
    ...Object.fromEntries(tlsFiles),
    'sentinel announce-ip': () => (conf.announceIp = ['', '0.0.0.0', '::'].includes(first) ? null : hostIn(first)),
    'sentinel announce-port': () => (conf.announcePort = integer(first, 0, MAX_PORT) || null),
    'sentinel sentinel-user': () => (conf.peerAuth.user = first),
    'sentinel sentinel-pass': () => (conf.peerAuth.password = first),
  };
}

function groupConverters(conf: SentinelConf, args: readonly string[]): Converters {
  const [first = '', second = '', third = '', fourth = ''] = args;
  const group = () => conf.groups.get(first) ?? omit('no `sentinel monitor` line defines this group');
  const endpoint = () => joinAddress(hostIn(second), integer(third, 1, MAX_PORT));
  const addReplica = () => group().replicas.add(serverId(endpoint()));
  const setRebootAfter = () => (group().rebootAfterMs = integer(second, 0));
  const setScript = (directive: string) => () => group().scripts.set(directive, resolve(conf.dir, second));
  return {
    'sentinel monitor': () => {
      if (conf.groups.has(first)) omit('the group is already defined');
      const defaults = { downAfterMs: 30_000, parallelSyncs: 1, rebootAfterMs: 0, auth: {} };
      const empty = { replicas: new Set<never>(), peers: new Set<never>(), scripts: new Map(), renamed: new Map() };
      const [master, quorum] = [serverId(endpoint()), integer(fourth, 1)];
      conf.groups.set(first, { name: first, master, quorum, ...defaults, ...empty });
    },
    'sentinel down-after-milliseconds': () => (group().downAfterMs = integer(second, 1)),
    'sentinel master-reboot-down-after-period': setRebootAfter,
    'sentinel primary-reboot-down-after-period': setRebootAfter,
    'sentinel parallel-syncs': () => (group().parallelSyncs = integer(second, 1)),
    'sentinel auth-user': () => (group().auth.user = second),
    'sentinel auth-pass': () => (group().auth.password = second),
    'sentinel known-replica': addReplica,
    'sentinel known-slave': addReplica,
    'sentinel known-sentinel': () => group().peers.add(monitorId(endpoint())),
    'sentinel notification-script': setScript('notification-script'),
    'sentinel client-reconfig-script': setScript('client-reconfig-script'),
    'sentinel rename-command': () => group().renamed.set(second.toUpperCase(), third),
  };
}

function hostIn(text: string): string {
  return readHost(text) ?? omit('it has no valid host name or IP address');
}

/** A leading "-" marks an address as optional. */
async function listenAddress(text: string, { resolveHost }: SentinelConfHost): Promise<string | []> {
  const address = text.replace(/^-/, '').replace(/^\*$/, '0.0.0.0').replace('::*', '::');
  return canonicalHost(address) ?? (await resolveHost(address)) ?? [];
}

/** Sentinel itself writes a line for the default user, which repeats `requirepass`. */
function addUser({ users, password }: SentinelConf, [name = '', ...rules]: readonly string[]): void {
  const isPlain = name === 'default' && (password !== null || rules.includes('nopass'));
  if (rules.includes('on') && !isPlain) users.add(name);
}

const MAX_PORT = 65_535;

const LOG_LEVELS = new Map<string, LogLevel>([
  ['debug', 'debug'],
  ['verbose', 'debug'],
  ['notice', 'info'],
  ['warning', 'warn'],
]);

/** Sentinel's own state, the management of its process, and features that are switched off. */
function isIrrelevant({ name, args }: Setting): boolean {
  return (
    /^sentinel (myid|(current|config|leader)-epoch|deny-scripts-reconfig|(resolve|announce)-hostnames)$/.test(name) ||
    /^(daemonize|pidfile|supervised|acllog-max-len|latency-tracking-info-percentiles)$/.test(name) ||
    /^(no|0|)$/i.test(args.join(' '))
  );
}

const REPLACEMENTS: readonly (readonly [RegExp, string])[] = [
  [/^sentinel failover-timeout$/, 'not needed; another monitor resumes an interrupted failover immediately'],
  [/^tls-ca-cert-dir$/, 'name one file with the certificates in groups[].tls.ca_file'],
  [/^tls-(client-)?key-file-pass$/, 'use a key without a passphrase'],
  [/^tls-/, "Quorate uses Node's defaults, with TLS 1.2 and later"],
  [/^(protected-mode|rename-command)$/, 'any client may read; changes require monitor.password'],
  [/^(logfile$|syslog-)/, 'quorated logs to standard output; a notification receiver can send events to syslog'],
  [/^include$/, 'patterns are not expanded; name each file'],
];

function integer(text: string, min: number, max = Number.MAX_SAFE_INTEGER): number {
  const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  return value >= min && value <= max ? value : omit('a number is missing or out of range');
}

class Omission extends Error {}

function omit(reason: string): never {
  throw new Omission(reason);
}
