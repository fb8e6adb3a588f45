// The environment of a monitor on a real host.

import { engineOf } from '../engines/registry.js';
import { createChannels } from '../events/notifications/create-channels.js';
import { startNodeTls } from '../net/tls/psk.js';
import { hasInterface } from '../platform/endpoint/own-address.js';
import { nodeTcp } from '../platform/endpoint/tcp.js';
import { nodeFileSystem } from '../platform/files/file-system.js';
import { createCoprocessPool } from '../platform/processes/coprocess.js';
import { createRunCommand } from '../platform/processes/run-command.js';
import { uptimeAfter } from '../platform/processes/uptime.js';
import { processorMs, systemTimers as timers } from '../platform/timers.js';
import type { Environment } from './host/environment.js';

export function systemEnvironment(own: Pick<Environment, 'log' | 'lastLines' | 'crash' | 'guardSocket'>): Environment {
  const nowUnixMs = Date.now;
  return {
    ...own,
    timers,
    nowUnixMs,
    processorMs,
    uptimeAfter,
    random: Math.random,
    tcp: nodeTcp,
    startTls: startNodeTls,
    fs: nodeFileSystem,
    hasInterface,
    engineOf,
    openPrograms: () => createCoprocessPool({ timers, log: own.log }),
    openChannels: (receivers, { name: hostName, monitor: self }) =>
      createChannels(receivers, { hostName, self, run: createRunCommand({ timers }), timers, nowUnixMs }),
  };
}
