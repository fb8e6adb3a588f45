// Produces and formats the trace of a run.

import { hostOf, type Effect, type Message, type GroupEvent } from '../../../sentinel/index.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { actionRefusalText } from '../../../src/texts/refusals.js';
import { voteRefusalText } from '../../../src/texts/voting-text.js';
import { eventDetail, eventName } from '../../../src/texts/events.js';

/** Formats the last `maxLines` lines of a trace. */
export function renderTrace(log: readonly string[], maxLines: number): string {
  const shown = log.slice(-maxLines).map(renderLine);
  const omitted = log.length - shown.length;
  return [...(omitted > 0 ? [`  ... ${omitted} earlier lines`] : []), ...shown].join('\n');
}

/** Abbreviates addresses: `m6` is the monitor on host 10.0.0.6, and `s6` is its server. */
export function shorten(text: string): string {
  return text
    .replaceAll(/m:10\.0\.0\.(\d+)/g, 'm$1')
    .replaceAll(/10\.0\.0\.(\d+):26379/g, 'm$1')
    .replaceAll(/10\.0\.0\.(\d+)(?::6379)?/g, 's$1');
}

/** Adds the monitors' messages to the trace, except for routine ones such as heartbeats. */
export function traceMessages(cluster: Cluster): Observer {
  return {
    onEffect: (host, effect) => {
      const text = effect.kind === 'send' ? describe(effect.message) : null;
      if (text !== null) cluster.note(host, () => `to ${toOf(effect)}: ${text}`);
    },
  };
}

export function eventLine(event: GroupEvent): string {
  const text = eventDetail(event);
  const parts = [eventName(event)];
  if ('epoch' in event) parts.push(`e${event.epoch}`);
  if ('server' in event) parts.push(hostOf(event.server));
  if ('monitor' in event) parts.push(`m:${hostOf(event.monitor)}`);
  if (event.kind === 'masterChanged') parts.push(`${hostOf(event.former)} -> ${hostOf(event.master)}`);
  if (text !== undefined) parts.push(`(${text})`);
  return parts.join(' ');
}

function renderLine(line: string): string {
  const [, time = '', who = '', text = line] = /^(\d+) (\S+) (.*)$/s.exec(line) ?? [];
  const actor = who === '-' ? '' : `m${who.split('.').at(-1) ?? ''}`;
  return `${time.padStart(7)} ms  ${actor.padEnd(3)} ${shorten(text)}`;
}

function toOf(effect: Effect): string {
  return effect.kind === 'send' ? effect.to : '';
}

function describe(message: Message): string | null {
  switch (message.kind) {
    case 'voteRequest':
      return `requests a vote in epoch ${message.epoch} (${message.purpose})`;
    case 'vote':
      return message.refusal === null
        ? `votes in epoch ${message.epoch}`
        : `refuses epoch ${message.epoch}: ${voteRefusalText(message.refusal)}`;
    case 'write': {
      const { epoch, version, phase, target, master } = message.groupState;
      const server = target ?? master;
      return `write ${epoch}/${version}: ${phase}${server === undefined ? '' : ` ${hostOf(server)}`}`;
    }
    case 'written':
      return `${message.isStored ? 'stored' : 'did not store'} ${message.epoch}/${message.version}`;
    case 'actionRequest':
      return `requests ${message.action.kind} ${hostOf(message.action.server)} in epoch ${message.epoch}`;
    case 'actionResult':
      return message.result.isDone ? 'action succeeded' : `action failed: ${message.result.reason}`;
    case 'actionRefused':
      return `action refused: ${actionRefusalText(message.refusal)}`;
    case 'release':
      return 'releases the lease';
    case 'linkHeartbeat':
    case 'linkAck':
    case 'withdrawal':
    case 'heartbeat':
    case 'groupState':
    case 'invite':
    case 'leased':
    case 'request':
    case 'response':
    case 'observation':
      return null;
  }
}
