import { styleText } from 'node:util';
import { AppError } from '../../platform/errors.js';
import { widthOf, type Io } from './io.js';

/** How people get a text. Programs get it without a limit and without colours. */
export interface Style {
  /** Cells in a line. */
  readonly width?: number;
  readonly hasColor?: boolean;
}

/** Colours only repeat what a word says. Green: well; yellow: look at it; red: it does not work; gray: not in use. */
export type Color = 'green' | 'yellow' | 'red' | 'gray';

/** When to use colours. `auto`: in a terminal, unless NO_COLOR is set (https://no-color.org). */
export type ColorChoice = 'auto' | 'always' | 'never';

/** Reads the value of `--color`. Throws AppError E_USAGE. */
export function readColorChoice(text: string): ColorChoice {
  if (text === 'auto' || text === 'always' || text === 'never') return text;
  throw new AppError('E_USAGE', `--color needs auto, always or never, not "${text}"`, {
    hint: 'Leave it out for colours in a terminal only.',
  });
}

/** The style for what `ts` prints on its standard output. */
export function styleOf(io: Io, { color = 'auto' }: { readonly color?: ColorChoice }): Required<Style> {
  return { width: widthOf(io), hasColor: color === 'auto' ? isColorWelcome(io) : color === 'always' };
}

function isColorWelcome({ stdout, env }: Io): boolean {
  return stdout.isTTY === true && (env['NO_COLOR'] ?? '') === '' && env['TERM'] !== 'dumb';
}

/** The text in that colour; the caller knows that the reader wants colours. */
export function paint(text: string, color: Color): string {
  return styleText(color, text, { validateStream: false });
}
