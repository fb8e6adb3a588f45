import type { Supervisor } from '../../../api/supervisor.js';
import type { GroupConfig } from '../../../config/config.js';
import type { Log } from '../../../platform/log.js';
import { runToEnd } from '../../../platform/processes/run-command.js';
import type { Timers } from '../../../platform/timers.js';
import { eventChannel } from '../../../ports/resp/views/event-channel.js';
import { eventPayload } from '../../../ports/resp/views/event-payload.js';
import { runIdOf } from '../../../ports/resp/views/run-id.js';
import { wireAddress } from '../../../ports/resp/views/wire-address.js';
import type { Scripts } from '../sentinel-conf/conf.js';
import { createScriptQueue, type ScriptQueue, type ScriptQueueOptions } from './script-queue.js';

export interface SentinelScriptsOptions {
  readonly scripts: Scripts;
  readonly groups: readonly Pick<GroupConfig, 'name' | 'servers' | 'quorum'>[];
  readonly supervisor: Supervisor;
  readonly timers: Timers;
  readonly log: Pick<Log, 'warn'>;
}

/** Runs the scripts as Redis Sentinel does, until it is closed. To be called before the groups start. */
export function startSentinelScripts(options: SentinelScriptsOptions): Pick<ScriptQueue, 'counts' | 'close'> {
  const { scripts, timers, log } = options;
  const { directory } = scripts;
  const run: ScriptQueueOptions['run'] = (command, timeoutMs) => runToEnd({ command, timeoutMs, directory, timers });
  const queue = createScriptQueue({ run, timers, log });
  const stopListening = callScripts(options, (command) => queue.add(command));
  return {
    counts: queue.counts,
    close: () => {
      stopListening();
      queue.close();
    },
  };
}

/** The events for which Redis Sentinel runs the notification script: those about an instance, of level "warning". */
const NOTIFIED: ReadonlySet<string> = new Set([
  '+sdown',
  '-sdown',
  '+odown',
  '-odown',
  '+reset-master',
  '+new-epoch',
  '+try-failover',
  '+vote-for-leader',
  '+elected-leader',
  '+failover-state-select-slave',
  '+selected-slave',
  '+promoted-slave',
  '+failover-state-reconf-slaves',
  '+failover-end',
  '-failover-abort-not-elected',
  '-failover-abort-no-good-slave',
  '-failover-abort-slave-timeout',
  '+config-update-from',
  '+switch-master',
]);

/** Calls `add` with each command that Redis Sentinel would run. Returns a function that stops this. */
export function callScripts(
  { scripts, groups, supervisor }: Omit<SentinelScriptsOptions, 'timers' | 'log'>,
  add: ScriptQueue['add'],
): () => void {
  const notify = (group: string, channel: string, payload: string): void => {
    const script = scripts.groups.get(group)?.notification ?? null;
    if (script !== null) add([script, channel, payload]);
  };
  for (const { name, servers, quorum } of groups) {
    const { host, port } = wireAddress(servers[0] ?? null);
    notify(name, '+monitor', `master ${name} ${host} ${port} quorum ${quorum}`);
  }
  /** Groups of which another monitor has sent the new group state: that one leads. */
  const observed = new Set<string>();
  return supervisor.listen((group, event) => {
    const channel = eventChannel(event);
    if (NOTIFIED.has(channel)) notify(group, channel, eventPayload(group, event, runIdOf(supervisor)));
    if (event.kind === 'groupStateReceived') observed.add(group);
    if (event.kind === 'leaderElected') observed.delete(group);
    const script = scripts.groups.get(group)?.reconfiguration ?? null;
    if (event.kind !== 'masterChanged' || script === null) return;
    const role = observed.has(group) ? 'observer' : 'leader';
    const [from, to] = [wireAddress(event.former), wireAddress(event.master)];
    add([script, group, role, 'start', from.host, from.port, to.host, to.port]);
  });
}
