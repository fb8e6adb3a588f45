// The entry point of `npm run simulate`.

import { runSimulator } from './command/command.js';

process.exitCode = await runSimulator(process.argv.slice(2), process);
