import { hostOf, type Effect, type Message } from '../../sentinel/index.js';
import type { Observer, Site } from './model/site.js';
import { actRefusalText } from '../texts/refusals.js';
import { voteRefusalText } from '../texts/voting-text.js';

/** Adds the messages of the monitors to the trace, without heartbeats. */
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
    case 'act':
      return `asks for ${message.action.kind} ${hostOf(message.action.server)} in epoch ${message.epoch}`;
    case 'acted':
      return message.result.isDone ? 'has done it' : `has not done it: ${message.result.reason}`;
    case 'actRefused':
      return `does not do it: ${actRefusalText(message.refusal)}`;
    case 'release':
      return 'releases the lease';
    case 'heartbeat':
    case 'groupState':
    case 'invite':
    case 'probeRequest':
    case 'leased':
    case 'ask':
    case 'asked':
    case 'observation':
      return null;
  }
}
