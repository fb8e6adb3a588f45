import type { RedisLink } from '../connection/link.js';
import { isForbidding } from '../connection/reply.js';
import type { Words } from '../connection/transaction.js';
import type { Finding } from './finding.js';

interface Need {
  /** With arguments that the server would reject, where the command has any. */
  readonly words: Words;
  readonly name: string;
  readonly purpose: 'promotion' | 'fence' | 'switchover' | 'restart';
}

const NEEDS: readonly Need[] = [
  { name: 'REPLICAOF', words: ['REPLICAOF', 'none', 'none'], purpose: 'promotion' },
  { name: 'CONFIG GET', words: ['CONFIG', 'GET', 'none'], purpose: 'fence' },
  { name: 'CONFIG SET', words: ['CONFIG', 'SET', 'none', 'none'], purpose: 'fence' },
  { name: 'CONFIG REWRITE', words: ['CONFIG', 'REWRITE'], purpose: 'restart' },
  { name: 'CLIENT PAUSE', words: ['CLIENT', 'PAUSE', 'none'], purpose: 'switchover' },
  { name: 'CLIENT UNPAUSE', words: ['CLIENT', 'UNPAUSE'], purpose: 'switchover' },
  { name: 'CLIENT KILL', words: ['CLIENT', 'KILL', 'TYPE', 'none'], purpose: 'switchover' },
];

/**
 * Finds the commands of a failover that are renamed or forbidden. Redis checks both when it queues a command, so they are
 * sent in a transaction that is never executed. The connection must be closed afterwards.
 */
export async function checkCommands(link: RedisLink, hasLeases: boolean): Promise<readonly Finding[]> {
  // Without the answer to MULTI the commands behind it might be executed.
  const [begun, executed, begunAgain] = await Promise.all([link.call('MULTI'), link.call('EXEC'), link.call('MULTI')]);
  if (isForbidding(begun)) return [lacking(['MULTI'], CONSEQUENCES.promotion, true)];
  if (executed.kind === 'error') return [lacking(['EXEC'], CONSEQUENCES.promotion, true)];
  if (begunAgain.kind === 'error') return [];
  const needs = NEEDS.filter(({ purpose }) => hasLeases || purpose !== 'fence');
  const replies = await Promise.all(needs.map(({ words }) => link.call(...words)));
  const missing = needs.filter((_, place) => isForbidding(replies[place] ?? null));
  const [worst] = missing;
  if (worst === undefined) return [];
  const names = missing.map(({ name }) => name);
  return [lacking(names, CONSEQUENCES[worst.purpose], worst.purpose === 'promotion' || worst.purpose === 'fence')];
}

const CONSEQUENCES: Readonly<Record<Need['purpose'], string>> = {
  promotion: 'it cannot be promoted, and cannot follow another master',
  fence: 'it cannot be promoted, and as a master it can only be fenced by blocking its port or killing it',
  restart: 'it forgets a new role when it restarts',
  switchover: 'a switchover from it fails, or leaves its clients connected',
};

function lacking(names: readonly string[], consequence: string, isUnpromotable: boolean): Finding {
  const rules = names.map((name) => `+${name.toLowerCase().replace(' ', '|')}`).join(' ');
  return {
    problem: `does not let Quorate run ${names.join(', ')}: ${consequence}`,
    hint: `remove the rename-command line from its redis.conf, or add ${rules} to the ACL user in groups[].auth`,
    ...(isUnpromotable ? { isUnpromotable } : {}),
  };
}
