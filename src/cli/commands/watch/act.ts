import type { GroupDocument } from '../../../api/group.js';
import type { ServerDocument } from '../../../api/server.js';
import { EXIT } from '../../../platform/errors.js';
import type { GroupOptions } from '../../client/options.js';
import type { Io } from '../../terminal/io.js';
import { failover } from '../change/failover.js';
import { pauseFailovers, resumeFailovers } from '../change/pause.js';
import { lostGiveUp } from '../lost/lost-give-up.js';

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
export function moveMaster({ group }: GroupDocument, { server, role }: ServerDocument): Act {
  const isMaster = role === 'master';
  const target = isMaster ? undefined : server;
  return {
    group,
    question: isMaster ? `Move the master of ${group} away from ${server}?` : `Make ${server} the master of ${group}?`,
    command: `ts failover ${isMaster ? '' : `${server} `}--group ${group}`,
    preview: (io, options) => failover(io, target, { ...options, dryRun: true }),
    run: (io, options) => failover(io, target, options),
  };
}

/** Gives up the writes that only this server has, and that could not be kept. Null if there are none. */
export function discardDivergedWrites({ group }: GroupDocument, { server, status }: ServerDocument): Act | null {
  if (status.kind !== 'diverged-writes-not-saved') return null;
  return {
    group,
    question: `Give up the writes that only ${server} has?`,
    command: `ts lost give-up ${server} --yes-lose-history --group ${group}`,
    preview: saying(`THESE WRITES WOULD BE DESTROYED. Then ${server} would follow the master.`),
    run: (io, options) => lostGiveUp(io, server, { ...options, yesLoseHistory: true }),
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
