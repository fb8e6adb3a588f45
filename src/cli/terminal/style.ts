// Chooses the width and colours of the output.

import { styleText } from 'node:util';
import { AppError } from '../../platform/errors.js';
import { widthOf, type Io } from './io.js';

/** The defaults suit pipes: unlimited width and no colour. */
export interface Style {
  /** In terminal columns. */
  readonly width?: number;
  readonly hasColor?: boolean;
}

/** Healthy, needs attention, failed, inactive. Colour never carries information that the text does not. */
export type Color = 'green' | 'yellow' | 'red' | 'gray';

/** When to use colours. `auto`: in a terminal, unless NO_COLOR is set (https://no-color.org). */
export type ColorChoice = 'auto' | 'always' | 'never';

/** Throws E_USAGE. */
export function readColorChoice(text: string): ColorChoice {
  if (text === 'auto' || text === 'always' || text === 'never') return text;
  throw new AppError('E_USAGE', `--color must be auto, always or never, not "${text}"`, {
    hint: 'The default, auto, uses colour only in a terminal.',
  });
}

export function styleOf(io: Io, { color = 'auto' }: { readonly color?: ColorChoice }): Required<Style> {
  return { width: widthOf(io), hasColor: color === 'auto' ? supportsColor(io) : color === 'always' };
}

function supportsColor({ stdout, env }: Io): boolean {
  return stdout.isTTY === true && (env['NO_COLOR'] ?? '') === '' && env['TERM'] !== 'dumb';
}

/** Unconditional: the caller checks whether colours are enabled. */
export function paint(text: string, color: Color): string {
  return styleText(color, text, { validateStream: false });
}
