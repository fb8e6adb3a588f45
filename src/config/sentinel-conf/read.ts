// Reads the settings of a sentinel.conf that have a counterpart in quorate.yaml, and reports those that have none.

import { isUtf8 } from 'node:buffer';
import { monitorId, serverId, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import { splitWords } from '../../net/resp-codec/words.js';
import { RESP_PORT, canonicalHost, joinAddress } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import type { LogLevel } from '../config.js';

export interface SentinelConf {
  port: number;
  /** Numeric addresses only. */
  bind: readonly string[];
  announceIp: string | null;
  /** `requirepass`. */
  password: string | null;
  logLevel: LogLevel;
  readonly groups: Map<string, SentinelGroup>;
  /** The other Sentinels of all groups. */
  readonly peers: Set<MonitorId>;
  /** Each directive that was left out, and why. Arguments are not quoted, because they may be passwords. */
  readonly omitted: string[];
}

export interface SentinelGroup {
  readonly name: string;
  readonly master: ServerId;
  readonly replicas: Set<ServerId>;
  readonly quorum: number;
  downAfterMs: number;
  parallelSyncs: number;
  /** 0: not set. */
  rebootAfterMs: number;
  readonly auth: { user?: string; password?: string };
}

export interface SentinelConfHost {
  readonly readText: (file: string) => string;
  /** One numeric address of a host name, or null. */
  readonly resolveHost: (name: string) => Promise<string | null>;
}

/** Follows `include` lines and resolves host names. An invalid line is reported in `omitted`, not thrown. */
export async function readSentinelConf(file: string, host: SentinelConfHost): Promise<SentinelConf> {
  const conf: SentinelConf = {
    port: RESP_PORT,
    bind: [],
    announceIp: null,
    password: null,
    logLevel: 'info',
    groups: new Map(),
    peers: new Set(),
    omitted: [],
  };
  // Sentinel accepts the settings of a group before the line that defines it.
  const rank = ({ name }: Directive) => (name === 'sentinel monitor' ? 0 : 1);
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

async function apply(conf: SentinelConf, { name, args }: Setting, host: SentinelConfHost): Promise<void> {
  const [first = '', second = '', third = '', fourth = ''] = args;
  const group = () => conf.groups.get(first) ?? omit('no `sentinel monitor` line defines this group');
  const numeric = async (text: string) =>
    canonicalHost(text) ?? (await host.resolveHost(text)) ?? omit(`cannot resolve ${text}`);
  const endpoint = async () => {
    const port = integer(third, 1, MAX_PORT);
    return joinAddress(await numeric(second), port);
  };
  const addReplica = async () => group().replicas.add(serverId(await endpoint()));
  const setRebootAfter = () => (group().rebootAfterMs = integer(second, 0));
  const converters: Readonly<Record<string, () => unknown>> = {
    port: () => (conf.port = integer(first, 1, MAX_PORT)),
    // A leading "-" marks an address as optional.
    bind: () => (conf.bind = args.flatMap((address) => canonicalHost(address.replace(/^-/, '')) ?? [])),
    requirepass: () => (conf.password = first || null),
    loglevel: () => (conf.logLevel = LOG_LEVELS.get(first.toLowerCase()) ?? omit('use monitor.log_level')),
    'sentinel announce-ip': async () => (conf.announceIp = first === '' ? null : await numeric(first)),
    'sentinel monitor': async () => {
      if (conf.groups.has(first)) omit('the group is already defined');
      const defaults = { downAfterMs: 30_000, parallelSyncs: 1, rebootAfterMs: 0, auth: {} };
      const [master, quorum] = [serverId(await endpoint()), integer(fourth, 1)];
      conf.groups.set(first, { name: first, master, replicas: new Set(), quorum, ...defaults });
    },
    'sentinel down-after-milliseconds': () => (group().downAfterMs = integer(second, 1)),
    'sentinel master-reboot-down-after-period': setRebootAfter,
    'sentinel primary-reboot-down-after-period': setRebootAfter,
    'sentinel parallel-syncs': () => (group().parallelSyncs = integer(second, 1)),
    'sentinel auth-user': () => (group().auth.user = second),
    'sentinel auth-pass': () => (group().auth.password = second),
    'sentinel known-replica': addReplica,
    'sentinel known-slave': addReplica,
    'sentinel known-sentinel': async () => conf.peers.add(monitorId(await endpoint())),
  };
  if (Object.hasOwn(converters, name)) await converters[name]?.();
  else if (!isIrrelevant(conf, { name, args })) {
    omit(REPLACEMENTS.find(([pattern]) => pattern.test(name))?.[1] ?? 'Quorate has no equivalent');
  }
}

const MAX_PORT = 65_535;

const LOG_LEVELS = new Map<string, LogLevel>([
  ['debug', 'debug'],
  ['verbose', 'debug'],
  ['notice', 'info'],
  ['warning', 'warn'],
]);

/** Sentinel's own state, the management of its process, and features that are switched off. */
function isIrrelevant({ password }: SentinelConf, { name, args }: Setting): boolean {
  // Sentinel itself writes a line for the default user, which repeats `requirepass`.
  if (name === 'user') {
    return (
      args[0] === 'default' &&
      args.includes('on') &&
      args.includes('+@all') &&
      (password !== null || args.includes('nopass'))
    );
  }
  return (
    /^sentinel (myid|(current|config|leader)-epoch|deny-scripts-reconfig)$/.test(name) ||
    /^(dir|daemonize|pidfile|supervised|acllog-max-len|latency-tracking-info-percentiles)$/.test(name) ||
    /^(no|0|)$/i.test(args.join(' '))
  );
}

const REPLACEMENTS: readonly (readonly [RegExp, string])[] = [
  [
    /^sentinel notification-script$/,
    'use a notification receiver of the type program, which passes different arguments',
  ],
  [
    /^sentinel client-reconfig-script$/,
    'use a notification receiver of the type program with the event master-changed, or groups[].virtual_addresses',
  ],
  [/^sentinel failover-timeout$/, 'not needed; another monitor resumes an interrupted failover immediately'],
  [/^sentinel sentinel-(user|pass)$/, 'monitors authenticate each other with monitor.secret_file'],
  [
    /^sentinel (resolve|announce)-hostnames$/,
    'names were resolved for this file; you may replace each address with its name',
  ],
  [/^sentinel announce-port$/, 'a monitor must be reachable at its monitor.resp_port'],
  [/^sentinel rename-command$/, 'restore the command, and restrict it to the ACL user in groups[].auth'],
  [/^tls-/, 'use monitor.tls for clients and peers, and groups[].tls for the servers'],
  [/^(user|aclfile|protected-mode|rename-command)$/, 'any client may read; changes require monitor.password'],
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
