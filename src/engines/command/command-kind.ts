import type { LedKind } from '../contract/engine-kind.js';
import { createMemberEngine } from '../member/member-engine.js';
import { COMMAND_KEYS } from './keys.js';
import { ScriptedServer } from './scripted-server.js';

/** Any server that the operator's programs can check and change. An agent on its host runs them: `ts run`. */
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
  ownProbes: 2,
  // Without its monitor the agent begins to fence when the lease ends.
  unfenceableMs: ({ command }) => command?.timeout ?? 0,
  open: (settings, caller) => createMemberEngine({ settings, caller, createOwn: (place) => new ScriptedServer(place) }),
};
