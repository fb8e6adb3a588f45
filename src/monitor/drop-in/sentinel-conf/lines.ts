import { quoteWord } from '../../../net/resp-codec/words.js';
import type { ConfLine } from './conf-error.js';

/** The lines of a file, then the options of the command line, with the same line numbers as in Redis. */
export function confLines(text: string, extraArgs: readonly string[]): ConfLine[] {
  const whole = extraArgs.length === 0 ? text : `${text}\n${argumentText(extraArgs)}`;
  return whole
    .split('\n')
    .map((line, place) => ({ number: place + 1, text: line.replace(/^[ \t\r]+|[ \t\r]+$/g, '') }));
}

/** `--port 26380 --sentinel` becomes one line for each option. */
function argumentText(args: readonly string[]): string {
  let text = '';
  for (const arg of args) {
    if (arg.startsWith('--')) text += `${text === '' ? '' : '\n'}${arg.slice(2)} `;
    else text += `${quoteWord(arg)} `;
  }
  return text;
}
