import { hostOf, type Effect, type Message } from '../../sentinel/index.js';
import type { Observer, Site } from './model/site.js';
import { actionRefusalText } from '../texts/refusals.js';
import { voteRefusalText } from '../texts/voting-text.js';

/** Adds the monitors' messages to the trace, except for routine ones such as heartbeats. */
export function traceMessages(site: Site): Observer {
  return {
    onEffect: (host, effect) => {
      const text = effect.kind === 'send' ? describe(effect.message) : null;
      if (text !== null) site.note(host, () => `to ${toOf(effect)}: ${text}`);
    },
  };
}

function toOf(effect: Effect): string {
  return effect.kind === 'send' ? effect.to : '';
}

function describe(message: Message): string | null {
  switch (message.kind) {
    case 'voteRequest':
      return `asks for a vote in epoch ${message.epoch} (${message.purpose})`;
    case 'vote':
      return message.refusal === null
        ? `votes in epoch ${message.epoch}`
        : `refuses epoch ${message.epoch}: ${voteRefusalText(message.refusal)}`;
    case 'write':
      return `write ${message.epoch}/${message.groupState.version}: ${message.groupState.phase} ${hostOf(message.groupState.target ?? message.groupState.master)}`;
    case 'written':
      return `${message.isStored ? 'stored' : 'did not store'} ${message.epoch}/${message.version}`;
    case 'actionRequest':
      return `asks for ${message.action.kind} ${hostOf(message.action.server)} in epoch ${message.epoch}`;
    case 'actionResult':
      return message.result.isDone ? 'has done it' : `has not done it: ${message.result.reason}`;
    case 'actionRefused':
      return `does not do it: ${actionRefusalText(message.refusal)}`;
    case 'release':
      return 'releases the lease';
    case 'heartbeat':
    case 'groupState':
    case 'invite':
    case 'probeRequest':
    case 'leased':
    case 'request':
    case 'response':
    case 'observation':
      return null;
  }
}
