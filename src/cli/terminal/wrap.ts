// Word wrapping by display width.

import stringWidth from 'fast-string-width';

/** A word longer than `width` overflows on a line of its own. */
export function wrapText(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const longer = `${lines.at(-1) ?? ''} ${word}`;
    if (lines.length > 0 && stringWidth(longer) <= width) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/** Like `wrapText`, but also breaks long words. */
export function foldText(text: string, width: number): readonly string[] {
  return wrapText(text, width).flatMap((line) => {
    if (stringWidth(line) <= width) return [line];
    const count = Math.ceil(line.length / width);
    return Array.from({ length: count }, (_, index) => line.slice(index * width, (index + 1) * width));
  });
}
