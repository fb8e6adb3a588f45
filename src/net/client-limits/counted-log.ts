import type { Log } from '../../platform/log.js';
import type { Cancel, Timers } from '../../platform/timers.js';

/** Warnings about what unknown clients do: there may be a thousand in a second. */
export interface CountedLog {
  /**
   * Logs the first warning of a key at once. Further ones are counted and logged once a minute in one line: the fields
   * of the latest, and `times`. While too many keys are in use, a new key is only counted, even its first warning.
   */
  warn(key: string, fields: object, text: string): void;
  close(): void;
}

interface Count {
  times: number;
  fields: object;
  readonly cancel: Cancel;
}

const MINUTE_MS = 60_000;
/** This many keys are logged at once; as many again are logged when their minute is over. */
const MAX_KEYS = 64;

/** Holds a timer for each key that was written or counted in the last minute. */
export function createCountedLog({ log, timers }: { log: Pick<Log, 'warn'>; timers: Timers }): CountedLog {
  const written = new Map<string, Count>();
  /** Keys that came while `written` was full. */
  const late = new Map<string, Count>();

  const write = (key: string, fields: object, text: string): void => {
    log.warn(fields, text);
    written.set(key, { times: 0, fields, cancel: timers.after(MINUTE_MS, () => tellRest(key, text)) });
  };
  const tellRest = (key: string, text: string): void => {
    const { times = 0, fields = {} } = written.get(key) ?? {};
    written.delete(key);
    if (times > 0) write(key, { ...fields, times }, text);
  };
  const countLate = (key: string, fields: object, text: string): void => {
    if (late.size >= MAX_KEYS) forgetRarest(late);
    late.set(key, { times: 1, fields, cancel: timers.after(MINUTE_MS, () => tellLate(key, text)) });
  };
  const tellLate = (key: string, text: string): void => {
    const { times, fields } = late.get(key) ?? {};
    late.delete(key);
    log.warn({ ...fields, times }, text);
  };

  return {
    warn: (key, fields, text) => {
      const count = written.get(key) ?? late.get(key);
      if (count !== undefined) {
        count.times += 1;
        count.fields = fields;
      } else if (written.size < MAX_KEYS) {
        write(key, fields, text);
      } else {
        countLate(key, fields, text);
      }
    },
    close: () => {
      for (const { cancel } of [...written.values(), ...late.values()]) cancel();
      written.clear();
      late.clear();
    },
  };
}

/** Drops the key with the fewest warnings, so that persistent clients stay in the list. */
function forgetRarest(counts: Map<string, Count>): void {
  const least = Math.min(...[...counts.values()].map(({ times }) => times));
  const [key, count] = [...counts].find(([, { times }]) => times === least) ?? [];
  count?.cancel();
  if (key !== undefined) counts.delete(key);
}
