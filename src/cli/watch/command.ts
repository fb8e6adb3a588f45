// Defines `ts watch`. The rest of this folder is loaded only when the command runs.

import { defineCommand, GROUP } from '../commands/definition.js';

export const WATCH = defineCommand({
  name: 'watch',
  summary: 'show a live, full-screen view of all groups',
  example: 'watch --interval 5',
  options: {
    ...GROUP,
    '--interval <seconds>': 'refresh interval, 0.1 to 3600 (default: 1)',
    '--json': 'print one line of JSON at each refresh instead',
  },
  run: async (io, options) => (await import('./watch.js')).watch(io, options),
});
