// The main loop of `ts watch`: polls the monitors, handles keys and redraws the screen.

import { joinAddress } from '../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../platform/errors.js';
import { systemTimers, pause, type Timers } from '../../platform/timers.js';
import { withMonitor, listMonitors, type GroupOptions } from '../client/session.js';
import { fetchGroup, fetchGroups, fetchHistory, fetchStatus } from '../client/requests.js';
import { openFullScreen, type FullScreen } from '../terminal/full-screen.js';
import { CHANGE_INTERRUPTED, type Io } from '../terminal/io.js';
import { renderJsonLine } from '../terminal/json-output.js';
import { styleOf } from '../terminal/style.js';
import type { Run, Action } from './action.js';
import { initialState, applySnapshot, applyPreview, type Snapshot } from './watch-state.js';
import { pressKey } from './keys.js';
import { renderScreen } from './screen.js';

interface WatchOptions extends GroupOptions {
  readonly interval: string | undefined;
  readonly json: boolean | undefined;
}

/** More than fit on most screens. */
const MAX_CHANGES = '50';

export async function watch(io: Io, options: WatchOptions): Promise<number> {
  const intervalMs = readInterval(options.interval ?? '1');
  const timers = io.timers ?? systemTimers;
  while (options.json === true) {
    const groups = await withMonitor(io, options, (client) => fetchGroups(client, options.group));
    io.stdout.write(renderJsonLine({ groups }));
    await pause(timers, intervalMs);
  }
  const terminal = io.openTerminal?.() ?? null;
  if (terminal === null) {
    throw new AppError('E_USAGE', 'ts watch requires a terminal', {
      hint: 'Without one, use ts watch --json or ts show server.',
    });
  }
  const poll = await createPoller(io, options, timers);
  const first = await poll((names) => options.group ?? (names.length === 1 ? names[0] : undefined));
  const screen = openFullScreen(terminal);
  const running = await runLoop({
    screen,
    hasColor: styleOf(io, options).hasColor,
    timers,
    intervalMs,
    first,
    poll: (chosen) => poll((names) => names.find((name) => name === chosen)),
    outputOf: (run, group) => outputOf(io, run, { ...options, group }),
  }).finally(() => screen.close());
  if (running !== null) io.stderr.write(CHANGE_INTERRUPTED.trimStart());
  return EXIT.ok;
}

function readInterval(text: string): number {
  const seconds = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && seconds >= 0.1 && seconds <= 3600) return seconds * 1000;
  throw new AppError('E_USAGE', `--interval must be a number of seconds from 0.1 to 3600, not "${text}"`, {
    hint: 'The default is 1.',
  });
}

/** `choose` picks the group whose details are fetched, if any. The monitor that last responded is tried first. */
async function createPoller(
  io: Io,
  options: WatchOptions,
  timers: Timers,
): Promise<(choose: (names: readonly string[]) => string | undefined) => Promise<Snapshot>> {
  let monitors = await listMonitors(io, options);
  return (choose) =>
    withMonitor(io, { ...options, monitor: monitors }, async (client) => {
      const status = await fetchStatus(client);
      const name = choose(status.groups.map(({ group }) => group));
      const group = name === undefined ? null : await fetchGroup(client, name);
      const history = name === undefined ? [] : (await fetchHistory(client, name, MAX_CHANGES)).history;
      const monitor = joinAddress(client.monitor.host, client.monitor.port);
      monitors = [monitor, ...monitors.filter((each) => each !== monitor)];
      return { monitor, atMs: timers.nowMs(), status, group, history: history.toReversed() };
    });
}

/** Runs a command and captures its output. */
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

interface WatchDependencies {
  readonly screen: FullScreen;
  readonly hasColor: boolean;
  readonly timers: Timers;
  /** Delay between a response and the next poll. */
  readonly intervalMs: number;
  readonly first: Snapshot;
  /** Rejects with an AppError if no monitor responds. */
  readonly poll: (group: string | null) => Promise<Snapshot>;
  /** Runs a command for a group and returns its output or error message. */
  readonly outputOf: (run: Run, group: string) => Promise<string>;
}

/** How often the displayed age is updated. */
const REDRAW_MS = 1000;
/** How long a response may take before the screen is marked stale. */
const STALE_AFTER_MS = 1500;

/** Runs until the operator quits. Returns the action still in progress, if any. */
async function runLoop(dependencies: WatchDependencies): Promise<Action | null> {
  const { screen, hasColor, timers, intervalMs, first, poll, outputOf } = dependencies;
  let state = initialState(first);

  const draw = (): void => {
    const ageMs = timers.nowMs() - state.snapshot.atMs;
    const isLate = ageMs > intervalMs + STALE_AFTER_MS;
    const { lines, top } = renderScreen(state, { ...screen.size(), hasColor, ageMs, isLate, nowUnixMs: Date.now() });
    screen.draw(lines);
    if (state.page.kind !== 'table') state = { ...state, page: { ...state.page, top } };
  };
  const refresh = async (): Promise<void> => {
    try {
      const snapshot = await poll(state.chosen);
      state = applySnapshot(state, snapshot);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      state = { ...state, failure: error.message };
    }
    draw();
  };
  const press = async (key: string): Promise<void> => {
    const before = state;
    state = pressKey(before, key);
    draw();
    const { page, running } = state;
    if (page.kind === 'action' && before.page.kind !== 'action') {
      const effect = await outputOf(page.action.preview, page.action.group);
      state = applyPreview(state, page.action, effect);
      draw();
    } else if (running !== null && before.running === null) {
      const message = await outputOf(running.run, running.group);
      state = { ...state, running: null, message };
      await refresh();
    } else if (state.chosen !== before.chosen || (before.isFrozen && !state.isFrozen)) {
      await refresh();
    }
  };
  const repeat = async (everyMs: number, run: () => Promise<void> | void): Promise<void> => {
    while (!state.isOver) {
      await pause(timers, everyMs);
      await run();
    }
  };

  draw();
  screen.onResize(draw);
  const untilQuit = new Promise<void>((resolve, reject) => {
    screen.onKey((key) => {
      press(key).then(() => (state.isOver ? resolve() : undefined), reject);
    });
  });
  const polling = repeat(intervalMs, () => (state.isFrozen ? undefined : refresh()));
  await Promise.race([untilQuit, polling, repeat(REDRAW_MS, draw)]);
  return state.running;
}
