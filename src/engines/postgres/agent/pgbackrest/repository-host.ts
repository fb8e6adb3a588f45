// A dedicated repository host (`repo1-host`). pgBackRest reads and archives through it by itself, but runs `backup` and
// `expire` only there, and its TLS server cannot start them. Every program and file is named by this host's own files.

import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { shellWord } from '../../../../platform/values/shell-word.js';
import type { PgBackRestSettings } from '../../host/keys.js';

/** By name, without the dashes. Secrets are redacted. */
export type Options = ReadonlyMap<string, string>;

export const GUIDE = 'docs/guides/backups.md#use-a-repository-host';

/** A command begins its log with all its options, including those from files. Empty if the log has no such line. */
export function optionsIn(log: readonly string[]): Options {
  const line = log.find((each) => each.includes(' command begin ')) ?? '';
  const options = [...line.matchAll(/ --([\w-]+)=(?:"([^"]*)"|(\S*))/g)];
  return new Map(options.map(([, name = '', quoted, plain = '']) => [name, quoted ?? plain]));
}

const SSH_OPTIONS = ['BatchMode=yes', 'LogLevel=error', 'ConnectTimeout=10', 'ServerAliveInterval=20'];

/** The command that runs pgBackRest with these arguments on the repository host. Null if the repository has no host. */
export function remoteCommand(
  { program, repository_shell: given }: PgBackRestSettings,
  options: Options,
  args: readonly string[],
): readonly string[] | null {
  const option = (name: string) => options.get(`repo1-host${name}`);
  const [host, port] = [option(''), option('-port')];
  if (host === undefined) return null;
  if (given.length === 0 && option('-type') === 'tls')
    throw new Error(
      `pgBackRest takes and expires backups only on ${host}, and cannot start that over TLS. Set postgres.pgbackrest.repository_shell, or leave both to a timer on ${host}: see ${GUIDE}`,
    );
  const ssh = [
    options.get('cmd-ssh') ?? 'ssh',
    ...SSH_OPTIONS.flatMap((each) => ['-o', each]),
    ...(port === undefined ? [] : ['-p', port]),
    `${option('-user') ?? 'pgbackrest'}@${host}`,
  ];
  const files = ['config', 'config-path', 'config-include-path'].flatMap((name) =>
    option(`-${name}`) === undefined ? [] : `--${name}=${option(`-${name}`)}`,
  );
  // The forced command that pgBackRest recommends for authorized_keys removes no quotes, so plain words get none.
  const line = [option('-cmd') ?? program, ...files, ...args].map(shellWord).join(' ');
  return ['/usr/bin/env', ...(given.length === 0 ? ssh : given), line];
}

/**
 * Why the repository host could not back up this host's server, given its log of `check`. That command succeeds as long
 * as it finds the present master.
 */
export async function whyNotReached(
  log: readonly string[],
  virtualAddresses: readonly string[],
): Promise<string | null> {
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
  const hosts = [...optionsIn(log)].filter(([name]) => /^pg\d+-host$/.test(name));
  const entries = await Promise.all(
    hosts.map(async ([name, host]) => {
      const found = await lookup(host, { all: true }).catch(() => null);
      const isOwn = found?.some(({ address }) => own.includes(address) || virtualAddresses.includes(address));
      return { index: name.replace(/\D/g, ''), isOwn };
    }),
  );
  // A name that only the repository host knows may be this host's.
  if (entries.every(({ isOwn }) => isOwn === false))
    return `the stanza on the repository host does not list this host. Add it there, as pgN-host and pgN-path: see ${GUIDE}`;
  const { index = 'none' } = entries.find(({ isOwn }) => isOwn === true) ?? {};
  const [, failure] = new RegExp(`unable to check pg-?${index}: (.*)`).exec(log.join('\n')) ?? [];
  return failure === undefined
    ? null
    : `the repository host cannot reach this server as pg${index} (${failure.slice(0, 250)}). See ${GUIDE}`;
}
