import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

/** What the user asks for with one line. */
export type KeyCommand = 'kill' | 'restart' | 'table' | 'quit' | 'unknown';

const COMMANDS: Readonly<Record<string, KeyCommand>> = { k: 'kill', r: 'restart', t: 'table', q: 'quit' };

/**
 * Passes on the user's commands one at a time, each when the one before has ended. Returns a function that stops
 * listening. The end of the input is not a command: the demo goes on until it is stopped.
 */
export function listenForCommands({
  input,
  fulfil,
}: {
  input: Readable;
  fulfil: (command: KeyCommand) => Promise<void>;
}): () => void {
  const lines = createInterface({ input });
  let isBusy = false;
  lines.on('line', (line) => {
    const word = line.trim().toLowerCase();
    // Lines that come while a command runs are dropped: nobody wants to kill two masters in a row.
    if (word === '' || isBusy) return;
    isBusy = true;
    void fulfil(COMMANDS[word] ?? 'unknown').finally(() => {
      isBusy = false;
    });
  });
  return () => lines.close();
}
