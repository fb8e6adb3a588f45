import type { ConfigTree } from './file/schema.js';

/** Where events are sent; null for a way that is not used. */
export interface NotificationConfig {
  readonly amqp: (Filtered & Login & { readonly exchange: string }) | null;
  readonly webhook: (Filtered & { readonly url: string; readonly secret: string | null }) | null;
  readonly mail: (Filtered & Login & { readonly from: string; readonly to: readonly string[] }) | null;
  readonly program: (Filtered & { readonly command: readonly string[] }) | null;
  readonly syslog: (Filtered & { readonly url: string }) | null;
}

interface Filtered {
  /** Names of events; empty: all events but details. */
  readonly events: readonly string[];
}

interface Login {
  readonly url: string;
  readonly password: string | null;
}

/** `texts` has the contents of the files that the configuration names. */
export function settleNotifications(
  { notifications }: ConfigTree,
  texts: ReadonlyMap<string, string>,
): NotificationConfig {
  const { amqp, webhook, mail, program, syslog } = notifications;
  const textOf = (key: string): string | null => texts.get(`notifications.${key}`) ?? null;
  return {
    amqp: amqp === undefined ? null : { ...amqp, password: textOf('amqp.password_file') },
    webhook: webhook === undefined ? null : { ...webhook, secret: textOf('webhook.secret_file') },
    mail: mail === undefined ? null : { ...mail, password: textOf('mail.password_file') },
    program: program ?? null,
    syslog: syslog ?? null,
  };
}
