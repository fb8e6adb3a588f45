// All commands, in the sections and order of the help page.

import { EXIT } from '../platform/errors.js';
import { CHECK } from './commands/check.js';
import { CONFIG, RELEASE } from './commands/config.js';
import { defineCommand, JSON_OUTPUT, type Definition, type Entry } from './commands/definition.js';
import { HISTORY_COMMANDS } from './commands/history.js';
import { KEY } from './commands/key.js';
import { MAINTENANCE_COMMANDS } from './commands/maintain.js';
import { MEMBER_COMMANDS } from './commands/members.js';
import { MASTER_COMMANDS } from './commands/master.js';
import { ROTATE } from './commands/rotate.js';
import { SETUP_COMMANDS } from './commands/setup.js';
import { SHOW } from './commands/show.js';
import { STATUS } from './commands/status.js';
import { TOOL_COMMANDS } from './commands/tools.js';
import { UPGRADE } from './commands/upgrade.js';
import { renderCompletion } from './completion.js';
import { renderJson } from './terminal/json-output.js';
import { WATCH } from './watch/command.js';

/** Defined here because it needs the list of all commands. */
const COMPLETION = defineCommand({
  name: 'completion',
  args: '<shell>',
  summary: 'print a completion script for bash or zsh',
  example: 'completion bash',
  options: JSON_OUTPUT,
  completes: 'shells',
  async run(io, options, shell) {
    const text = renderCompletion(shell, COMMANDS, io.programName);
    io.stdout.write(options.json === true ? renderJson({ text }) : text);
    return EXIT.ok;
  },
});

export const SECTIONS: Readonly<Record<string, readonly Entry[]>> = {
  Look: [STATUS, SHOW, WATCH, ...HISTORY_COMMANDS, CHECK],
  'Move the master': MASTER_COMMANDS,
  Maintain: MAINTENANCE_COMMANDS,
  'Set up': [...SETUP_COMMANDS, CONFIG, KEY, ROTATE, ...MEMBER_COMMANDS, UPGRADE, RELEASE],
  Tools: [...TOOL_COMMANDS, COMPLETION],
};

export const COMMANDS: readonly Definition[] = Object.values(SECTIONS)
  .flat()
  .flatMap((entry) => ('commands' in entry ? entry.commands : entry));
