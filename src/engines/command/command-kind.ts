// The engine for any service that the operator's programs can check and control. An agent on each host runs them.

import type { LedKind } from '../contract/engine-kind.js';
import { createMemberEngine } from '../member/member-engine.js';
import { COMMAND_KEYS } from './keys.js';
import { ScriptedServer } from './scripted-server.js';

export const commandKind: LedKind<'command', typeof COMMAND_KEYS> = {
  name: 'command',
  defaultPort: 2049,
  elects: 'monitors',
  actsFrom: 'own-host',
  hasData: false,
  heldWrites: 'fail',
  keys: COMMAND_KEYS,
  neededKeys: ['command'],
  actionTimeoutMs: 5000,
  localProbeFactor: 2,
  // The agent starts the operator's program when the lease expires.
  fenceMs: ({ command }) => command?.timeout ?? 0,
  jobs: ({ command }) => ((command?.reinit ?? []).length > 0 ? ['reinit'] : []),
  open: (settings, caller) =>
    createMemberEngine({ settings, caller, createLocal: (context) => new ScriptedServer(context) }),
};
