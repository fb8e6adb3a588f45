// Full-screen terminal I/O: the alternate screen and raw keyboard input.

import { emitKeypressEvents, type Key } from 'node:readline';
import type { ReadStream, WriteStream } from 'node:tty';

export interface Terminal {
  readonly input: ReadStream;
  readonly output: WriteStream;
  /** Registers a callback for process exit, including exits caused by a signal or a crash. */
  readonly atExit: (run: () => void) => void;
}

export interface FullScreen {
  /** In columns and rows. */
  size(): { readonly width: number; readonly height: number };
  /** Redraws the whole screen; expects one line per row. */
  draw(lines: readonly string[]): void;
  /** Keys are passed by name: `q`, `?`, `up`, `return`, `ctrl-c`. */
  onKey(run: (key: string) => void): void;
  onResize(run: () => void): void;
  /** Restores the terminal. */
  close(): void;
}

/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const ENTER = '\u001B[?1049h\u001B[?25l\u001B[?7l';
const LEAVE = '\u001B[?7h\u001B[?25h\u001B[?1049l';
const TOP_LEFT = '\u001B[H';
const CLEAR_LINE = '\u001B[K';

/** The terminal is restored on process exit at the latest. */
export function openFullScreen({ input, output, atExit }: Terminal): FullScreen {
  let isOpen = true;
  const close = (): void => {
    if (!isOpen) return;
    isOpen = false;
    output.write(LEAVE);
    input.setRawMode(false);
    input.pause();
  };
  atExit(close);
  emitKeypressEvents(input);
  input.setRawMode(true);
  output.write(ENTER);
  return {
    // A serial console may not report its size.
    size: () => ({ width: output.columns || 80, height: output.rows || 24 }),
    draw: (lines) => {
      if (isOpen) output.write(TOP_LEFT + lines.map((line) => CLEAR_LINE + line).join('\r\n'));
    },
    onKey: (run) => void input.on('keypress', (text: string | undefined, key: Key) => run(nameOf(text, key))),
    onResize: (run) => void output.on('resize', run),
    close,
  };
}

function nameOf(text: string | undefined, { name, ctrl }: Key): string {
  return ctrl === true ? `ctrl-${name}` : (name ?? text ?? '');
}
