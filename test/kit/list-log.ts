// A log that appends `level: message` to an array.

import type { Log } from '../../src/platform/log.js';

export function listLog(lines: string[]): Log {
  const at = (level: string) => (_fields: object, message: string) => void lines.push(`${level}: ${message}`);
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}
