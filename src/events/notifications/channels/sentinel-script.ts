// Runs a `notification-script` or `client-reconfig-script` with the arguments and the exit codes of Redis Sentinel.

import type { EventDocument } from '../../../api/event.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { runToEnd } from '../../../platform/processes/run-command.js';
import type { Timers } from '../../../platform/timers.js';
import { eventNames } from '../../../texts/events.js';
import type { EventMessage, Transport } from './channel.js';

export type SentinelScript = 'notification-script' | 'client-reconfig-script';

export interface SentinelScriptOptions {
  readonly script: SentinelScript;
  readonly command: readonly string[];
  readonly timers: Timers;
}

/** Sentinel's limits. */
const TIMEOUT_MS = 60_000;
const MAX_ATTEMPTS = 10;

/** The events for which Sentinel runs a notification script, as far as Quorate has them. */
const NOTIFIED = [
  '+sdown',
  '-sdown',
  '+odown',
  '-odown',
  '+new-epoch',
  '+try-failover',
  '+elected-leader',
  '+failover-state-select-slave',
  '+selected-slave',
  '+promoted-slave',
  '+failover-state-reconf-slaves',
  '+failover-end',
  '+switch-master',
  '-failover-abort-not-elected',
  '-failover-abort-no-good-slave',
  '-failover-abort-slave-timeout',
];

/** Sentinel's name for each of those events. */
const TYPES: ReadonlyMap<string, string> = new Map([
  ...NOTIFIED.flatMap((type) => eventNames(({ channel }) => channel === type).map((name) => [name, type] as const)),
  ['monitor-disconnected', '+sdown'],
  ['monitor-connected', '-sdown'],
]);

const SHARED = eventNames((definition) => 'sharedId' in definition);

/** The history has the events of all monitors, but a Sentinel tells its scripts only what it sees and does itself. */
export function isForScript(script: SentinelScript, { event, reported_by }: EventDocument, self: string): boolean {
  const isKnown =
    script === 'notification-script' ? TYPES.has(event) : ['leader-elected', 'master-changed'].includes(event);
  return isKnown && (reported_by === self || SHARED.includes(event));
}

export function createSentinelScript({ script, command, timers }: SentinelScriptOptions): Transport {
  /** By group: the last epoch in which this monitor was elected. */
  const led = new Map<string, unknown>();
  let attempts = 0;
  return {
    isLocal: true,
    collectMs: 0,
    maxBatchSize: 1,
    send: async ([message]) => {
      if (message.event === 'leader-elected') led.set(message.group, message.data['epoch']);
      const role = led.get(message.group) === message.epoch ? 'leader' : 'observer';
      const args = script === 'notification-script' ? notification(message) : reconfiguration(message, role);
      if (args === null) return;
      const { problem, exitCode } = await runToEnd({ command: [...command, ...args], timeoutMs: TIMEOUT_MS, timers });
      // The codes from 126 mean that the script could not be started, which must not go unnoticed.
      const isRetried = exitCode === 1 || exitCode === null ? ++attempts < MAX_ATTEMPTS : exitCode >= 126;
      if (isRetried) throw new Error(problem ?? '');
      attempts = 0;
    },
  };
}

function reconfiguration({ event, group, data, master }: EventMessage, role: string): readonly string[] | null {
  return event === 'master-changed' ? [group, role, 'start', ...partsOf(data['former']), ...partsOf(master)] : null;
}

function notification(message: EventMessage): readonly string[] {
  const type = TYPES.get(message.event);
  return type === undefined ? [message.event, message.text] : [type, descriptionOf(type, message).join(' ')];
}

function descriptionOf(type: string, { group, data, master }: EventMessage): readonly string[] {
  const { server, monitor, former, epoch, agreeing, quorum } = data;
  const ofMaster = [group, ...partsOf(master)];
  if (type === '+switch-master') return [group, ...partsOf(former), ...partsOf(master)];
  if (type === '+new-epoch') return [String(epoch)];
  if (type === '+odown') return ['master', ...ofMaster, '#quorum', `${String(agreeing)}/${String(quorum)}`];
  if (typeof server === 'string' && server !== master) return ['slave', server, ...partsOf(server), '@', ...ofMaster];
  if (typeof monitor === 'string') return ['sentinel', monitor, ...partsOf(monitor), '@', ...ofMaster];
  return ['master', ...ofMaster];
}

function partsOf(id: unknown): readonly string[] {
  const { host, port } = typeof id === 'string' ? splitAddress(id) : { host: '?', port: 0 };
  return [host, String(port)];
}
