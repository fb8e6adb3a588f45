// `engine: service`: a virtual address for a service that runs on every host, and is known only by its health check.

import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { LedKind } from '../contract/engine-kind.js';
import { prepareTls } from '../http/prepare-tls.js';
import { createMemberEngine } from '../member/member-engine.js';
import { CheckedServer } from './checked-server.js';
import { CHECK_KEYS, checkHealth, checkInterfaces, intervalMsOf } from './health-check.js';

export const serviceKind: LedKind<'service', typeof CHECK_KEYS> = {
  name: 'service',
  defaultPort: 80,
  elects: 'monitors',
  actsFrom: 'own-host',
  hasData: false,
  guardsOnlyAddress: true,
  picksFirstMaster: true,
  heldWrites: 'fail',
  keys: CHECK_KEYS,
  sharedKeys: ['check.path', 'check.port', 'check.interval', 'check.timeout'],
  sharedTexts: ['check.path'],
  actionTimeoutMs: 5000,
  localProbeFactor: 1,
  open: (settings, caller) => {
    const { clientName, timers, resolver } = caller;
    const access = { auth: settings.auth, tls: prepareTls(settings.tls, 'service'), clientName, timers };
    let current = settings;
    const engine = createMemberEngine({
      settings,
      caller,
      createLocal: (context) => {
        const address = { ...splitAddress(context.server), resolver };
        return new CheckedServer(context, {
          run: async (signal) =>
            checkInterfaces(current) ?? (await checkHealth(current.engineKeys.check, { ...access, address }, signal)),
          intervalMs: () => intervalMsOf(current.engineKeys.check),
        });
      },
    });
    return {
      ...engine,
      reconfigure: (changed) => {
        current = changed;
        engine.reconfigure?.(changed);
      },
    };
  },
};
