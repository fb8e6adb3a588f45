// The engine for application processes, which have a role but no data: one leads, the others stand by.

import type { LedKind } from '../contract/engine-kind.js';
import { createMemberEngine } from '../member/member-engine.js';
import { compareMembers } from './identities.js';
import { LeasedProgram } from './leased-program.js';

const keys = {};

export const appKind: LedKind<'app', typeof keys> = {
  name: 'app',
  defaultPort: 8080,
  elects: 'monitors',
  actsFrom: 'own-host',
  hasData: false,
  picksFirstMaster: true,
  hasTokens: true,
  heldWrites: 'wait',
  keys,
  actionTimeoutMs: 5000,
  localProbeFactor: 1,
  open: (settings, caller) =>
    createMemberEngine({
      settings,
      caller,
      createLocal: (context) => new LeasedProgram(context),
      complete: compareMembers(caller.home),
    }),
};
