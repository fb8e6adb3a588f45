import { bulk } from '../../../net/resp-codec/reply.js';
import { container } from '../context/container.js';
import type { Command } from '../context/context.js';

/** The port has one user, with or without a password. */
export const ACL_COMMANDS: readonly Command[] = [
  container('acl', [
    {
      name: 'whoami',
      arity: 2,
      need: 'right',
      help: ['', 'Return the current connection username.'],
      run: () => bulk('default'),
    },
  ]),
];
