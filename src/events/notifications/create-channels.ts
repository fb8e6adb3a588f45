// Builds the notification channels from the configuration.

import type { NotificationConfig } from '../../config/config.js';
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
  /** The current configuration. Only its credentials can change after startup. */
  readonly config: () => NotificationConfig;
  readonly hostName: string;
  readonly run: RunCommand;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

export function createChannels({ config, ...options }: ChannelsOptions): readonly Channel[] {
  const { amqp, webhook, mail, program, syslog } = config();
  return [
    amqp && filtered(createAmqp({ ...options, ...amqp, password: () => config().amqp?.password ?? null }), amqp.events),
    webhook &&
      filtered(
        createWebhook({ ...options, ...webhook, secret: () => config().webhook?.secret ?? null }),
        webhook.events,
      ),
    mail && filtered(createMail({ ...mail, password: () => config().mail?.password ?? null }), mail.events),
    program && filtered(createProgram({ ...options, ...program }), program.events),
    syslog && filtered(createSyslog({ ...options, ...syslog }), syslog.events),
  ].filter((channel) => channel !== null);
}

function filtered(transport: Transport, names: readonly string[]): Channel {
  return { ...transport, wants: (event) => (names.length === 0 ? isNotable(event) : names.includes(event.event)) };
}
