import type { Message, MonitorId, Table } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Site } from '../model/site.js';
import { isNewer } from '../model/voters.js';

/** A version of the table that a leader writes, and the newest version that the leader had before. */
export interface Decision {
  readonly host: Host;
  readonly table: Table;
  readonly before: Table | null;
}

/**
 * Reports each version of the table when the leader decides on it: when it first asks the others to store it. A leader
 * without other voters decides when it stores the table.
 */
export function watchDecisions(site: Site, onDecision: (decision: Decision) => void): Observer {
  const known = new Map<MonitorId, Table>();
  const told = new Set<string>();
  const learn = ({ monitor }: Host, table: Table | null): void => {
    const before = known.get(monitor);
    if (table !== null && (before === undefined || isNewer(table, before))) known.set(monitor, table);
  };
  const decide = (host: Host, table: Table): void => {
    const key = `${table.epoch}/${table.version}`;
    if (!told.has(key)) {
      told.add(key);
      onDecision({ host, table, before: known.get(host.monitor) ?? host.disk?.table ?? null });
    }
    learn(host, table);
  };
  return {
    onStart: (host) => {
      known.delete(host.monitor);
      learn(host, host.disk?.table ?? null);
    },
    onDelivered: (host, _from, message) => learn(host, tableIn(message)),
    onEffect: (host, effect) => {
      if (effect.kind === 'send' && effect.message.kind === 'write') decide(host, effect.message.table);
    },
    onStored: (host, { table, promised, votedFor }) => {
      const isOwn = table !== null && site.hosts.size === 1 && table.epoch === promised && votedFor === host.monitor;
      if (isOwn) decide(host, table);
    },
  };
}

/** Whether an operator asked for the change that the monitor works on. */
export function isWanted({ state }: Host): boolean {
  return state !== null && 'task' in state.leadership && state.leadership.task.request !== null;
}

function tableIn(message: Message): Table | null {
  return 'table' in message ? message.table : null;
}
