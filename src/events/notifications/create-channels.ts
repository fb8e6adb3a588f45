// Builds a channel for each notification receiver.

import type { EventDocument } from '../../api/event.js';
import type { ReceiverConfig } from '../../config/config.js';
import { isNotable } from '../history/relevance.js';
import type { RunCommand } from '../../platform/processes/run-command.js';
import type { Timers } from '../../platform/timers.js';
import type { Transport, Channel } from './channels/channel.js';
import { createAmqp } from './channels/amqp.js';
import { createMail } from './channels/mail.js';
import { createProgram } from './channels/program.js';
import { createSentinelScript, isForScript } from './channels/sentinel-script.js';
import { createSyslog } from './channels/syslog.js';
import { createWebhook } from './channels/webhook.js';

export interface ChannelsOptions {
  readonly hostName: string;
  /** The ID of this monitor. */
  readonly self: string;
  readonly run: RunCommand;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

export function createChannels(receivers: readonly ReceiverConfig[], options: ChannelsOptions): readonly Channel[] {
  return receivers.map((receiver) => ({
    ...transportOf(receiver, options),
    name: receiver.name,
    wants: (event) => isWanted(receiver, event, options.self),
  }));
}

function isWanted(receiver: ReceiverConfig, event: EventDocument, self: string): boolean {
  const { script, groups } = receiver.type === 'program' ? receiver : {};
  if (groups?.includes(event.group) === false) return false;
  if (script !== undefined) return isForScript(script, event, self);
  return receiver.events.length === 0 ? isNotable(event) : receiver.events.includes(event.event);
}

function transportOf(receiver: ReceiverConfig, options: ChannelsOptions): Transport {
  switch (receiver.type) {
    case 'amqp':
      return createAmqp({ ...options, ...receiver, password: receiver.secret });
    case 'mail':
      return createMail({ ...receiver, password: receiver.secret });
    case 'program':
      if (receiver.script === undefined) return createProgram({ ...options, ...receiver });
      return createSentinelScript({ ...options, ...receiver, script: receiver.script });
    case 'syslog':
      return createSyslog({ ...options, ...receiver });
    case 'webhook':
      return createWebhook({ ...options, ...receiver });
  }
}
