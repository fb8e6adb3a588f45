// Finds the replicas that cannot reach a server now, but would as soon as it is opened to the network. If its host was
// reinstalled, they have the only copy of the data, and their first full sync would erase it.

import { AppError } from '../../../platform/errors.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import type { Step } from '../../../platform/files/steps.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { parseInfo, parsePairs, type InfoFields } from '../connection/info.js';
import { textOf } from '../connection/reply.js';
import { DELAY, FOR_EVER } from '../session/full-sync.js';
import { administer, type Call } from './admin.js';
import type { Change } from './configure.js';
import type { Inspected } from './local-server.js';

/** A replica tries to connect once a second. */
const WATCH_MS = 2500;

/** The addresses of the replicas in a server's `INFO`; with `state`, of those that are in this state. */
export function replicasIn(info: InfoFields, state?: string): readonly string[] {
  return [...info]
    .flatMap(([name, value]) => (/^slave\d+$/.test(name) ? [parsePairs(value)] : []))
    .filter((each) => state === undefined || each.get('state') === state)
    .map((each) => joinAddress(each.get('ip') ?? '', each.get('port') ?? ''));
}

/**
 * Opens the server for a moment while it withholds full syncs, and fails if a replica asks for one. There is no step if
 * the server stays closed to such replicas, as it does with a new password.
 */
export function trialOpeningSteps(server: Inspected, changes: readonly Change[]): readonly Step[] {
  const { conf, title, login, settings, info } = server;
  const opening = changes.filter(({ name }) => name === 'bind' || name === 'protected-mode');
  if (opening.length === 0 || changes.some(({ name }) => name === 'requirepass')) return [];
  const withholding = Object.entries({ 'repl-diskless-sync': 'yes', [DELAY]: String(FOR_EVER) }).map(
    ([name, after]) => ({ name, before: settings.get(name) ?? '', after }),
  );
  const newcomersOf = async (call: Call) =>
    replicasIn(parseInfo(textOf(await call('INFO', 'replication'))), 'wait_bgsave').filter(
      (replica) => !replicasIn(info).includes(replica),
    );
  const close = async (call: Call): Promise<void> => {
    for (const { name, before } of opening) await call('CONFIG', 'SET', name, before);
    // A connection outlasts the address on which it was accepted.
    if ((await newcomersOf(call)).length > 0) await call('CLIENT', 'KILL', 'TYPE', 'replica');
    for (const { name, before } of withholding) await call('CONFIG', 'SET', name, before);
  };
  const watch = async (call: Call): Promise<readonly string[]> => {
    try {
      for (const { name, after } of [...withholding, ...opening]) await call('CONFIG', 'SET', name, after);
      await pause(systemTimers, WATCH_MS);
      return await newcomersOf(call);
    } finally {
      await close(call);
    }
  };
  const trial = async (call: Call): Promise<void> => {
    const waiting = await watch(call);
    if (waiting.length === 0) return;
    throw new AppError('E_SETUP', `it would replace the data of ${waiting.join(', ')}, which follows it already`, {
      hint: 'Run REPLICAOF NO ONE on each such server. If one has the data that you need, create the cluster on its host. Otherwise repeat the command, and join those hosts with --replace-data.',
    });
  };
  const apply = () => administer(conf.address, [login], trial);
  return [{ text: `open ${title} on trial, to find replicas that wait for it`, apply, undo: () => Promise.resolve() }];
}
