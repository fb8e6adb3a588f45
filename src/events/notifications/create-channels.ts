// Builds a channel for each notification receiver.

import type { ReceiverConfig } from '../../config/config.js';
import { isNotable } from '../history/relevance.js';
import type { RunCommand } from '../../platform/processes/run-command.js';
import type { Timers } from '../../platform/timers.js';
import type { Transport, Channel } from './channels/channel.js';
import { createAmqp } from './channels/amqp.js';
import { createMail } from './channels/mail.js';
import { createProgram } from './channels/program.js';
import { createSyslog } from './channels/syslog.js';
import { createWebhook } from './channels/webhook.js';

export interface ChannelsOptions {
  readonly hostName: string;
  readonly run: RunCommand;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

export function createChannels(receivers: readonly ReceiverConfig[], options: ChannelsOptions): readonly Channel[] {
  return receivers.map((receiver) => ({
    ...transportOf(receiver, options),
    name: receiver.name,
    wants: (event) => (receiver.events.length === 0 ? isNotable(event) : receiver.events.includes(event.event)),
  }));
}

function transportOf(receiver: ReceiverConfig, options: ChannelsOptions): Transport {
  switch (receiver.type) {
    case 'amqp':
      return createAmqp({ ...options, ...receiver, password: receiver.secret });
    case 'mail':
      return createMail({ ...receiver, password: receiver.secret });
    case 'program':
      return createProgram({ ...options, ...receiver });
    case 'syslog':
      return createSyslog({ ...options, ...receiver });
    case 'webhook':
      return createWebhook({ ...options, ...receiver });
  }
}
