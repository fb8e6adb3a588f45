import * as z from 'zod/mini';
import { withDefault } from '../../platform/values/key.js';
import { oneOf } from '../../platform/values/word.js';
import type { LedKind } from '../contract/engine-kind.js';
import { prepareTls } from '../http/prepare-tls.js';
import { createMemberEngine } from '../member/member-engine.js';
import { compareMembers } from './identities.js';
import { LeasedProgram } from './leased-program.js';
import { createAppClient } from './role/app-client.js';
import { createHttpRequests } from './role/requests.js';
import { createAppServer } from './role/server.js';

/** With the protocol `role` a process stops its work by itself if no monitor asks it for so long, in ms. */
const UNASKED_MS = 10_000;

const KEYS = {
  app: z.optional(
    z.strictObject({
      protocol: withDefault(
        oneOf('lease', 'role'),
        'lease',
        '`lease`: each program asks the monitor of its host, as `ts run` does. `role`: the monitors ask each program at its port.',
      ),
    }),
  ),
};

/** Application processes that have a role and no data: one leads, the others stand by. */
export const appKind: LedKind<'app', typeof KEYS> = {
  name: 'app',
  defaultPort: 8080,
  elects: 'monitors',
  actsFrom: 'own-host',
  hasData: false,
  picksFirstMaster: true,
  hasTokens: ({ app }) => app?.protocol !== 'role',
  heldWrites: 'wait',
  keys: KEYS,
  sharedTexts: ['app.protocol'],
  actionTimeoutMs: 5000,
  ownProbes: 1,
  // Clocks may run at rates that differ by a tenth. The lease of a program ends before that of its monitor.
  unfenceableMs: ({ app }) => (app?.protocol === 'role' ? 1.1 * UNASKED_MS : 0),
  open: (settings, caller) => {
    if (settings.engineKeys.app?.protocol !== 'role') {
      const complete = compareMembers(caller.home);
      return createMemberEngine({ settings, caller, createOwn: (place) => new LeasedProgram(place), complete });
    }
    const rules = { auth: settings.auth, tls: prepareTls(settings.tls, 'app'), clientName: caller.clientName };
    return {
      attach: (server) => createAppServer(server, createAppClient(createHttpRequests(server, rules), caller.timers)),
      limitsWith: () => ({}),
    };
  },
};
