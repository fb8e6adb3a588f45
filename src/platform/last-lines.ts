/** The end of a log, for people who cannot read the log itself. */
export interface LastLines {
  add(line: string): void;
  /** Oldest first, without line ends. */
  read(): readonly string[];
}

/** Some hours of a quiet monitor, and the latest minutes of a busy one. */
const MAX_CHARACTERS = 1024 * 1024;

/** Keeps the latest lines in memory. */
export function createLastLines(most = MAX_CHARACTERS): LastLines {
  const lines: string[] = [];
  let length = 0;
  return {
    add: (line) => {
      lines.push(line);
      length += line.length;
      while (length > most) length -= lines.shift()?.length ?? length;
    },
    read: () => lines.map((line) => line.trimEnd()),
  };
}
