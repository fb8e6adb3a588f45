// The changes available in `ts watch`. Each corresponds to a command and requires confirmation.

import type { GroupDocument } from '../../api/group.js';
import type { ServerDocument } from '../../api/server.js';
import { EXIT } from '../../platform/errors.js';
import type { GroupOptions } from '../client/session.js';
import type { Io } from '../terminal/io.js';
import { failover, switchover, pauseFailovers, resumeFailovers } from '../commands/master.js';
import { discard } from '../commands/lost.js';

export interface Action {
  readonly group: string;
  readonly question: string;
  /** The equivalent command line. */
  readonly command: string;
  /** Prints what the command would do, and changes nothing. */
  readonly preview: Run;
  readonly run: Run;
}

export type Run = (io: Io, options: GroupOptions) => Promise<number>;

/** Promotes the server or, if it is already the master, the best replica. */
export function moveMaster({ group }: GroupDocument, { server, role, is_ok }: ServerDocument): Action {
  const isMaster = role === 'master';
  const target = isMaster ? undefined : server;
  const [name, move] = isMaster && !is_ok ? ['failover', failover] : ['switchover', switchover];
  return {
    group,
    question: isMaster ? `Move the master of ${group} away from ${server}?` : `Make ${server} the master of ${group}?`,
    command: `ts ${name} ${isMaster ? '' : `${server} `}--group ${group}`,
    preview: (io, options) => move(io, { ...options, dryRun: true }, target),
    // The operator has seen the consequences in the preview.
    run: (io, options) => move(io, { ...options, yes: true }, target),
  };
}

/** Returns null unless the server has diverged writes that could not be saved. */
export function discardDivergedWrites({ group }: GroupDocument, { server, status }: ServerDocument): Action | null {
  if (status.kind !== 'diverged-writes-not-saved') return null;
  return {
    group,
    question: `Discard the writes that only ${server} has?`,
    command: `ts lost discard ${server} --yes --group ${group}`,
    preview: printing(`THESE WRITES WOULD BE DESTROYED. Then ${server} would follow the master.`),
    run: (io, options) => discard(io, { ...options, yes: true }, server),
  };
}

export function pauseOrResume({ group, notes }: GroupDocument): Action {
  if (notes.some(({ kind }) => kind === 'paused')) {
    return {
      group,
      question: `Resume automatic failovers of ${group}?`,
      command: `ts resume --group ${group}`,
      preview: printing('If the master is lost, a replica would again be promoted automatically.'),
      run: resumeFailovers,
    };
  }
  const pause = { for: '30m', reason: 'requested in ts watch' };
  return {
    group,
    question: `Pause automatic failovers of ${group} for 30 minutes?`,
    command: `ts pause --for ${pause.for} --reason '${pause.reason}' --group ${group}`,
    preview: printing(
      'If the master were lost during the pause, no replica would be promoted, and clients could not write.',
    ),
    run: (io, options) => pauseFailovers(io, { ...options, ...pause }),
  };
}

function printing(text: string): Run {
  return async ({ stdout }) => {
    stdout.write(text);
    return EXIT.ok;
  };
}
