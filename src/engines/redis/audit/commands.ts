// Finds commands that a failover needs but that are renamed or denied by an ACL.

import type { RedisLink } from '../connection/link.js';
import { isForbidding } from '../connection/reply.js';
import type { Command } from '../connection/transaction.js';
import type { Finding } from './finding.js';

interface Need {
  /** Arguments, if any, are deliberately invalid. */
  readonly args: Command;
  readonly name: string;
  readonly purpose: 'promotion' | 'fence' | 'switchover' | 'restart';
}

const NEEDS: readonly Need[] = [
  { name: 'REPLICAOF', args: ['REPLICAOF', 'none', 'none'], purpose: 'promotion' },
  { name: 'CONFIG GET', args: ['CONFIG', 'GET', 'none'], purpose: 'fence' },
  { name: 'CONFIG SET', args: ['CONFIG', 'SET', 'none', 'none'], purpose: 'fence' },
  { name: 'CONFIG REWRITE', args: ['CONFIG', 'REWRITE'], purpose: 'restart' },
  { name: 'CLIENT PAUSE', args: ['CLIENT', 'PAUSE', 'none'], purpose: 'switchover' },
  { name: 'CLIENT UNPAUSE', args: ['CLIENT', 'UNPAUSE'], purpose: 'switchover' },
  { name: 'CLIENT KILL', args: ['CLIENT', 'KILL', 'TYPE', 'none'], purpose: 'switchover' },
];

/**
 * Redis checks names and permissions when it queues a command, so the commands are sent in a transaction that is never
 * executed. The caller must close the connection afterwards.
 */
export async function checkCommands(link: RedisLink, hasLeases: boolean): Promise<readonly Finding[]> {
  // Wait for MULTI to succeed, or the commands after it might be executed.
  const [begun, executed, begunAgain] = await Promise.all([link.call('MULTI'), link.call('EXEC'), link.call('MULTI')]);
  if (isForbidding(begun)) return [forbidden(['MULTI'], CONSEQUENCES.promotion, true)];
  if (executed.kind === 'error') return [forbidden(['EXEC'], CONSEQUENCES.promotion, true)];
  if (begunAgain.kind === 'error') return [];
  const needs = NEEDS.filter(({ purpose }) => hasLeases || purpose !== 'fence');
  const replies = await Promise.all(needs.map(({ args }) => link.call(...args)));
  const missing = needs.filter((_, index) => isForbidding(replies[index] ?? null));
  const [worst] = missing;
  if (worst === undefined) return [];
  const names = missing.map(({ name }) => name);
  return [forbidden(names, CONSEQUENCES[worst.purpose], worst.purpose === 'promotion' || worst.purpose === 'fence')];
}

const CONSEQUENCES: Readonly<Record<Need['purpose'], string>> = {
  promotion: 'it cannot be promoted, and cannot follow another master',
  fence: 'it cannot be promoted, and as a master it can only be fenced by blocking its port or killing it',
  restart: 'it forgets a new role when it restarts',
  switchover: 'a switchover from it fails or leaves its clients connected, and some full syncs from it cannot start',
};

function forbidden(names: readonly string[], consequence: string, isUnpromotable: boolean): Finding {
  const rules = names.map((name) => `+${name.toLowerCase().replace(' ', '|')}`).join(' ');
  return {
    problem: `does not let Quorate run ${names.join(', ')}: ${consequence}`,
    hint: `remove the rename-command line from its redis.conf, or add ${rules} to the ACL user in groups[].auth`,
    ...(isUnpromotable ? { isUnpromotable } : {}),
  };
}
