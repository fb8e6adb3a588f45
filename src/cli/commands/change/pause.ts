import { AppError, EXIT } from '../../../platform/errors.js';
import type { GroupOptions, PauseOptions } from '../../client/options.js';
import { askOnlyGroup, askPause, askResume } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';

/** `ts pause`: no monitor replaces the master by itself for a time. */
export async function pauseFailovers(io: Io, options: PauseOptions): Promise<number> {
  const { for: length, reason } = options;
  if (length === undefined || reason === undefined) {
    throw new AppError('E_USAGE', 'a pause needs a length and a reason', {
      hint: "For example: ts pause --for 30m --reason 'new disks'",
    });
  }
  const done = await askMonitors(io, options, async (client) =>
    askPause(client, await askOnlyGroup(client, options.group), { for: length, reason }),
  );
  io.stdout.write(`${done}\n`);
  return EXIT.ok;
}

/** `ts resume`: ends the pause now. */
export async function resumeFailovers(io: Io, options: GroupOptions): Promise<number> {
  const done = await askMonitors(io, options, async (client) =>
    askResume(client, await askOnlyGroup(client, options.group)),
  ).catch((cause: unknown) => {
    if (!(cause instanceof AppError) || cause.code !== 'E_NO_REPLICA') throw cause;
    throw new AppError(cause.code, `the pause goes on, because the master is down and ${cause.message}`, {
      hint: cause.hint,
      cause,
    });
  });
  io.stdout.write(`${done}\n`);
  return EXIT.ok;
}
