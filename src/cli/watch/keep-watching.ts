import { AppError } from '../../platform/errors.js';
import { pause, type Timers } from '../../platform/timers.js';
import type { FullScreen } from '../terminal/full-screen.js';
import type { Act, Run } from './act.js';
import { pressKey } from './keys.js';
import { renderScreen } from './screen.js';
import { firstState, takeAnswer, takeEffect, type Seen } from './watch-state.js';

export interface WatchParts {
  readonly screen: FullScreen;
  readonly hasColor: boolean;
  readonly timers: Timers;
  /** Time from an answer to the next question. */
  readonly intervalMs: number;
  readonly first: Seen;
  /** Asks about a group. Rejects with AppError when no monitor answers. */
  readonly ask: (group: string) => Promise<Seen>;
  /** Runs a command for a group, and returns what it prints, or why it failed. */
  readonly outputOf: (run: Run, group: string) => Promise<string>;
}

/** How often the age of the table is drawn anew, in ms. */
const REDRAW_MS = 1000;
/** An answer may take this long before the table is called old, in ms. */
const PATIENCE_MS = 1500;

/** Draws, asks and obeys keys until the operator quits. Returns the change that is still under way, or null. */
export async function keepWatching(parts: WatchParts): Promise<Act | null> {
  const { screen, hasColor, timers, intervalMs, first, ask, outputOf } = parts;
  let state = firstState(first);

  const draw = (): void => {
    const ageMs = timers.nowMs() - state.seen.atMs;
    const isLate = ageMs > intervalMs + PATIENCE_MS;
    const { lines, top } = renderScreen(state, { ...screen.size(), hasColor, ageMs, isLate });
    screen.draw(lines);
    if (state.page.kind !== 'table') state = { ...state, page: { ...state.page, top } };
  };
  const refresh = async (): Promise<void> => {
    try {
      const seen = await ask(state.chosen);
      state = takeAnswer(state, seen);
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
    if (page.kind === 'act' && before.page.kind !== 'act') {
      const effect = await outputOf(page.act.preview, page.act.group);
      state = takeEffect(state, page.act, effect);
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
  const asking = repeat(intervalMs, () => (state.isFrozen ? undefined : refresh()));
  await Promise.race([untilQuit, asking, repeat(REDRAW_MS, draw)]);
  return state.running;
}
