// The commands that list, show and cancel operations.

import type { Io } from '../terminal/io.js';
import { defineCommand, DRY_RUN, JSON_OUTPUT, type Family } from './definition.js';
import type { OperationOptions, Submission } from './operations/follow.js';

const manage = () => import('./operations/manage.js');

/** The action of a command that is an operation. */
export async function submit(io: Io, options: OperationOptions, request: Submission): Promise<number> {
  return (await import('./operations/follow.js')).runOperation(io, options, request);
}

export const OPERATION: Family = {
  name: 'operation',
  summary: 'list, follow or cancel long work, such as a restore',
  commands: [
    defineCommand({
      name: 'operation list',
      summary: 'list the running, scheduled and recent operations',
      example: 'operation list',
      options: JSON_OUTPUT,
      isDefault: true,
      run: async (io, options) => (await manage()).listOperations(io, options),
    }),
    defineCommand({
      name: 'operation show',
      args: '[id]',
      summary: 'show an operation, by default the one in progress',
      example: 'operation show --follow',
      options: { '--follow': 'print its progress until it ends', ...JSON_OUTPUT },
      run: async (io, options, id) => (await manage()).showOperation(io, options, id),
    }),
    defineCommand({
      name: 'operation cancel',
      args: '<id>',
      summary: 'stop an operation, and undo what it has paused',
      example: 'operation cancel 7',
      options: { '--force': 'end it at once, and undo nothing', ...DRY_RUN, ...JSON_OUTPUT },
      isChange: true,
      run: async (io, options, id) => (await manage()).cancelOperation(io, options, id),
    }),
  ],
};
