import type { GroupDocument } from '../../api/group.js';
import type { ServerDocument } from '../../api/server.js';
import { EXIT } from '../../platform/errors.js';
import type { GroupOptions } from '../client/session.js';
import type { Io } from '../terminal/io.js';
import { failover, switchover, pauseFailovers, resumeFailovers } from '../commands/move.js';
import { discard } from '../commands/lost.js';

/** A change that the operator has to confirm: a command of `ts`. */
export interface Act {
  readonly group: string;
  readonly question: string;
  /** As the operator would type it. */
  readonly command: string;
  /** Prints what the command would do, and changes nothing. */
  readonly preview: Run;
  readonly run: Run;
}

export type Run = (io: Io, options: GroupOptions) => Promise<number>;

/** Makes the server the master. If it is the master already, the best replica takes its place. */
export function moveMaster({ group }: GroupDocument, { server, role, is_ok }: ServerDocument): Act {
  const isMaster = role === 'master';
  const target = isMaster ? undefined : server;
  const [name, move] = isMaster && !is_ok ? ['failover', failover] : ['switchover', switchover];
  return {
    group,
    question: isMaster ? `Move the master of ${group} away from ${server}?` : `Make ${server} the master of ${group}?`,
    command: `ts ${name} ${isMaster ? '' : `${server} `}--group ${group}`,
    preview: (io, options) => move(io, { ...options, dryRun: true }, target),
    run: (io, options) => move(io, options, target),
  };
}

/** Discards the writes that only this server has, and that could not be kept. Null if there are none. */
export function discardDivergedWrites({ group }: GroupDocument, { server, status }: ServerDocument): Act | null {
  if (status.kind !== 'diverged-writes-not-saved') return null;
  return {
    group,
    question: `Discard the writes that only ${server} has?`,
    command: `ts lost discard ${server} --yes --group ${group}`,
    preview: saying(`THESE WRITES WOULD BE DESTROYED. Then ${server} would follow the master.`),
    run: (io, options) => discard(io, { ...options, yes: true }, server),
  };
}

/** Pauses automatic failovers, or ends the pause. */
export function pauseOrResume({ group, notes }: GroupDocument): Act {
  if (notes.some(({ kind }) => kind === 'paused')) {
    return {
      group,
      question: `End the pause of ${group}?`,
      command: `ts resume --group ${group}`,
      preview: saying('If the master is lost, a replica would take its place automatically again.'),
      run: resumeFailovers,
    };
  }
  const pause = { for: '30m', reason: 'asked for in ts watch' };
  return {
    group,
    question: `Pause automatic failovers of ${group} for 30 minutes?`,
    command: `ts pause --for ${pause.for} --reason '${pause.reason}' --group ${group}`,
    preview: saying(
      'If the master were lost in this time, no replica would take its place, and clients could not write.',
    ),
    run: (io, options) => pauseFailovers(io, { ...options, ...pause }),
  };
}

function saying(text: string): Run {
  return async ({ stdout }) => {
    stdout.write(text);
    return EXIT.ok;
  };
}
