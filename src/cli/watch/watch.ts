import { joinAddress } from '../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../platform/errors.js';
import { systemTimers, type Timers } from '../../platform/timers.js';
import { askMonitors, listMonitors, type GroupOptions } from '../client/session.js';
import { askGroupList, askGroups, askHistory } from '../client/questions.js';
import { openFullScreen } from '../terminal/full-screen.js';
import { CHANGE_GOES_ON, type Io } from '../terminal/io.js';
import { styleOf } from '../terminal/style.js';
import type { Run } from './act.js';
import { keepWatching } from './keep-watching.js';
import type { Seen } from './watch-state.js';

interface WatchOptions extends GroupOptions {
  readonly interval: string | undefined;
}

/** More than fit on most screens. */
const MAX_CHANGES = '50';

/** `ts watch`: the table of `ts show server` on the whole screen, kept up to date, with keys for the usual changes. */
export async function watch(io: Io, options: WatchOptions): Promise<number> {
  const intervalMs = readInterval(options.interval ?? '1');
  const terminal = io.openTerminal?.() ?? null;
  if (terminal === null) {
    throw new AppError('E_USAGE', 'ts watch needs a terminal', { hint: 'Without one, use ts show server.' });
  }
  const timers = io.timers ?? systemTimers;
  const ask = await createQuestion(io, options, timers);
  const first = await ask(options.group);
  const screen = openFullScreen(terminal);
  const running = await keepWatching({
    screen,
    hasColor: styleOf(io, options).hasColor,
    timers,
    intervalMs,
    first,
    ask,
    outputOf: (run, group) => outputOf(io, run, { ...options, group }),
  }).finally(() => screen.close());
  if (running !== null) io.stderr.write(CHANGE_GOES_ON.trimStart());
  return EXIT.ok;
}

function readInterval(text: string): number {
  const seconds = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && seconds >= 0.1 && seconds <= 3600) return seconds * 1000;
  throw new AppError('E_USAGE', `--interval needs a number of seconds from 0.1 to 3600, not "${text}"`, {
    hint: 'Leave it out to ask every second.',
  });
}

/** The question for a group, or for the first one. The monitor that answered last is asked first. */
async function createQuestion(
  io: Io,
  options: WatchOptions,
  timers: Timers,
): Promise<(group?: string) => Promise<Seen>> {
  let monitors = await listMonitors(io, options);
  return (chosen) =>
    askMonitors(io, { ...options, monitor: monitors }, async (client) => {
      const all = await askGroupList(client);
      const groups = all.filter(({ group }) => options.group === undefined || group === options.group);
      const [group] = await askGroups(client, chosen ?? groups[0]?.group);
      if (group === undefined) throw new AppError('E_BAD_ANSWER', 'the monitor shows no group');
      const { history } = await askHistory(client, group.group, MAX_CHANGES);
      const monitor = joinAddress(client.monitor.host, client.monitor.port);
      monitors = [monitor, ...monitors.filter((each) => each !== monitor)];
      return { monitor, atMs: timers.nowMs(), groups, group, history: history.toReversed() };
    });
}

/** Runs a command, and returns what it would have printed. */
async function outputOf(io: Io, run: Run, options: WatchOptions): Promise<string> {
  let output = '';
  try {
    await run({ ...io, stdout: { write: (text) => (output += text) } }, options);
    return output.trimEnd();
  } catch (error) {
    if (error instanceof AppError) return `${error.message} [${error.code}]\n${error.hint}`.trimEnd();
    throw error;
  }
}
