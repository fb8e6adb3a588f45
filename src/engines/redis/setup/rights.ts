// Finds out which of the rights in docs/reference/redis-acl.md a user lacks, without running any of the commands.

import type { RedisLink } from '../connection/link.js';
import type { Command } from '../connection/transaction.js';

export interface MissingRights {
  /** For ACL SETUSER. */
  readonly rules: readonly string[];
  /** Commands that the server does not know, because they are renamed. */
  readonly unknown: readonly string[];
}

const PROBE_KEYS = 'quorate:fence-probe:*';

/** Where a command takes arguments, they are invalid or name nothing. */
const NEEDS: readonly (readonly [rule: string, command: Command, isOptional?: true])[] = [
  ['+ping', ['PING']],
  ['+replicaof', ['REPLICAOF', 'none', 'none']],
  ['+client|setname', ['CLIENT', 'SETNAME', 'none'], true],
  ['+client|info', ['CLIENT', 'INFO'], true],
  ['+client|kill', ['CLIENT', 'KILL', 'TYPE', 'none']],
  ['+client|pause', ['CLIENT', 'PAUSE', 'none']],
  ['+client|unpause', ['CLIENT', 'UNPAUSE']],
  ['+config|get', ['CONFIG', 'GET', 'none']],
  ['+config|set', ['CONFIG', 'SET', 'none', 'none']],
  ['+config|rewrite', ['CONFIG', 'REWRITE']],
  ['+config|resetstat', ['CONFIG', 'RESETSTAT'], true],
  ['+acl|users', ['ACL', 'USERS'], true],
  ['+acl|list', ['ACL', 'LIST'], true],
  ['+command|info', ['COMMAND', 'INFO', 'none'], true],
  // PSYNC cannot be queued.
  ['+psync +replconf', ['REPLCONF', 'none', 'none']],
  ['+script|kill', ['SCRIPT', 'KILL'], true],
  ['+function|kill', ['FUNCTION', 'KILL'], true],
  [`+persist ~${PROBE_KEYS}`, ['PERSIST', PROBE_KEYS], true],
];

/** Queues the commands in a transaction that is never executed. The caller must close the connection afterwards. */
export async function missingRights(link: RedisLink, majorVersion: number): Promise<MissingRights> {
  const needs = NEEDS.filter(([rule]) => majorVersion >= 7 || rule !== '+function|kill');
  // Redis refuses a key pattern for a user that has all keys, but not in a selector.
  const ruleOf = (rule: string) => (majorVersion >= 7 && rule.includes('~') ? `"(${rule})"` : rule);
  const begun = await Promise.all([link.call('MULTI'), link.call('EXEC'), link.call('MULTI')]);
  if (begun.some(({ kind }) => kind === 'error'))
    return { rules: ['+multi +exec', ...needs.map(([rule]) => ruleOf(rule))], unknown: [] };
  const replies = await Promise.all(needs.map(([, command]) => link.call(...command)));
  const refusedWith = (code: string) =>
    needs.filter((_, index) => replies[index]?.kind === 'error' && replies[index].code === code);
  return {
    rules: refusedWith('NOPERM').map(([rule]) => ruleOf(rule)),
    unknown: [...new Set(refusedWith('ERR').flatMap(([, [name], isOptional]) => (isOptional ? [] : name)))],
  };
}
