// Reads from a redis.conf what it takes to connect to its server.

import { existsSync, readFileSync } from 'node:fs';
import { splitWords } from '../../../net/resp-codec/words.js';
import { canonicalHost } from '../../../platform/endpoint/host-port.js';
import type { Target } from './admin.js';

export interface RedisConf {
  readonly file: string;
  /** The port is 0 if the server accepts only TLS. */
  readonly address: Target;
  readonly password: string | null;
  readonly includes: readonly string[];
}

/** Where the packages of Debian and Red Hat put the file. */
export const USUAL_FILES = ['/etc/redis/redis.conf', '/etc/valkey/valkey.conf', '/etc/redis.conf'];

const WILDCARDS: Readonly<Record<string, string>> = {
  '*': '127.0.0.1',
  '0.0.0.0': '127.0.0.1',
  '::*': '::1',
  '::': '::1',
};

/** The last value of a directive applies. Patterns in `include` are not expanded. */
export function readRedisConf(file: string): RedisConf {
  const directives = directivesOf(file, []);
  const valueOf = (wanted: string) => directives.findLast(([name]) => name === wanted)?.[1];
  const bound = (valueOf('bind') ?? '*').replace(/^-/, '');
  return {
    file,
    address: { host: WILDCARDS[bound] ?? canonicalHost(bound) ?? bound, port: Number(valueOf('port') ?? 6379) },
    password: valueOf('requirepass') || null,
    includes: directives.flatMap(([name, path = '']) => (name === 'include' ? path : [])),
  };
}

function directivesOf(file: string, parents: readonly string[]): readonly (readonly string[])[] {
  if (parents.includes(file) || !existsSync(file)) return [];
  return readFileSync(file, 'utf8')
    .split('\n')
    .flatMap((line) => {
      const [name = '#', ...args] = splitWords(line) ?? [];
      if (name.startsWith('#')) return [];
      const directive = [name.toLowerCase(), ...args];
      return [directive, ...(directive[0] === 'include' ? directivesOf(args[0] ?? '', [...parents, file]) : [])];
    });
}
