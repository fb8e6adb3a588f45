// The secrets, certificate and notification passwords, which SIGHUP reloads without a restart.

import type { MonitorConfig, NotificationConfig } from '../config/config.js';
import type { Log } from '../platform/log.js';
import { MonitorTls } from '../net/tls/monitor-tls.js';

export interface Credentials {
  /** Preferred first; empty if authentication is disabled. */
  readonly secrets: () => readonly string[];
  readonly tls: MonitorTls;
  /** With the current passwords. */
  readonly notifications: () => NotificationConfig;
  /** Throws, changing nothing, if the certificate is unusable. */
  replace(config: CredentialConfig): void;
}

/** The part of a configuration that can change without a restart. */
export type CredentialConfig = Pick<MonitorConfig, 'secrets' | 'tls' | 'notifications'>;

export function createCredentials(config: CredentialConfig): Credentials {
  let { secrets, notifications } = config;
  const tls = new MonitorTls(config.tls);
  return {
    secrets: () => secrets,
    tls,
    notifications: () => notifications,
    replace: (other) => {
      tls.replace(other.tls);
      ({ secrets, notifications } = other);
    },
  };
}

export interface ReloadOptions {
  readonly credentials: Credentials;
  /** Throws AppError if the files are invalid. */
  readonly readAgain: () => CredentialConfig;
  readonly links: { renew(): void };
  readonly log: Pick<Log, 'info' | 'error'>;
}

/** Keeps the previous credentials if the files are invalid. */
export function reload({ credentials, readAgain, links, log }: ReloadOptions): void {
  try {
    const config = readAgain();
    credentials.replace(config);
    links.renew();
    log.info({ secrets: config.secrets.length, tls: config.tls !== null }, 'credentials reloaded');
  } catch (error) {
    log.error({ err: error }, 'cannot reload credentials: keeping the previous ones');
  }
}
