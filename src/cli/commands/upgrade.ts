// The commands that show and finish a rolling upgrade.

import { defineCommand, DRY_RUN, JSON_OUTPUT, type Entry } from './definition.js';

const upgrade = () => import('./upgrade/upgrade.js');

export const UPGRADE: Entry = {
  name: 'upgrade',
  summary: 'show or finish an upgrade of Quorate',
  commands: [
    defineCommand({
      name: 'upgrade status',
      summary: 'show the version on each host, and what to do next',
      example: 'upgrade status',
      options: JSON_OUTPUT,
      isDefault: true,
      run: async (io, options) => (await upgrade()).showUpgrade(io, options),
    }),
    defineCommand({
      name: 'upgrade finish',
      summary: 'raise the feature level, which rules out a downgrade',
      example: 'upgrade finish --dry-run',
      options: { '--reason <text>': 'record a reason in the history', ...DRY_RUN, ...JSON_OUTPUT },
      isChange: true,
      run: async (io, options) => (await upgrade()).finishUpgrade(io, options),
    }),
  ],
};
