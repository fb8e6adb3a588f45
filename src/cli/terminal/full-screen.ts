import { emitKeypressEvents, type Key } from 'node:readline';
import type { ReadStream, WriteStream } from 'node:tty';

/** The terminal of a process. */
export interface Terminal {
  readonly input: ReadStream;
  readonly output: WriteStream;
  /** Calls back when the process ends: by itself, by a signal or by a defect. */
  readonly atExit: (run: () => void) => void;
}

/** A terminal that one program fills, until it closes it. */
export interface FullScreen {
  /** In cells and lines. */
  size(): { readonly width: number; readonly height: number };
  /** Replaces everything; needs a line for each line of the screen. */
  draw(lines: readonly string[]): void;
  /** Keys come by name: `q`, `?`, `up`, `return`, `ctrl-c`. */
  onKey(run: (key: string) => void): void;
  onResize(run: () => void): void;
  /** Gives the terminal back as it was. */
  close(): void;
}

/** To the alternate screen and back; there without a cursor, and without wrapping of long lines. */
const ENTER = '\u001B[?1049h\u001B[?25l\u001B[?7l';
const LEAVE = '\u001B[?7h\u001B[?25h\u001B[?1049l';
const TOP_LEFT = '\u001B[H';
const CLEAR_LINE = '\u001B[K';

/** Takes the terminal; it is given back at the latest when the process ends. */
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
    // A serial line may not know its size.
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
