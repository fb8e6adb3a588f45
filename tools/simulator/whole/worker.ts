// The entry point of a child process for `npm run simulate -- --whole` and `--pairs`. It runs each seed that it is sent.

import { runOperations } from './operations.js';
import { runPair } from './pairs.js';

export interface Order {
  readonly option: '--whole' | '--pairs';
  readonly seed: number;
}

process.on('message', ({ option, seed }: Order) => {
  const running = option === '--whole' ? runOperations(seed) : runPair(seed);
  void running.then((result) => process.send?.(result));
});
process.on('disconnect', () => process.exit());
