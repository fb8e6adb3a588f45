import type { MonitorConfig, NotificationConfig } from '../config/config.js';
import type { Log } from '../platform/log.js';
import { MonitorTls } from '../net/tls/monitor-tls.js';

/** The secrets and certificates of the monitors, and those for notifications. They can change while the monitor runs. */
export interface Credentials {
  /** The preferred secret first; empty where nobody is authenticated. */
  readonly secrets: () => readonly string[];
  readonly tls: MonitorTls;
  /** With the present passwords. */
  readonly notifications: () => NotificationConfig;
  /** Throws when the certificate cannot be used; then nothing has changed. */
  replace(config: CredentialConfig): void;
}

/** The part of a configuration that can change without a restart. */
export type CredentialConfig = Pick<MonitorConfig, 'secrets' | 'tls' | 'notifications'>;

/** Begins with the secrets and the certificate of the configuration. */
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
  /** Throws AppError when the files are not as they must be. */
  readonly readAgain: () => CredentialConfig;
  readonly links: { renew(): void };
  readonly log: Pick<Log, 'info' | 'error'>;
}

/** Takes over the present content of the files. If they have a mistake, the monitor keeps its old credentials. */
export function reload({ credentials, readAgain, links, log }: ReloadOptions): void {
  try {
    const config = readAgain();
    credentials.replace(config);
    links.renew();
    log.info({ secrets: config.secrets.length, tls: config.tls !== null }, 'secrets and certificate read again');
  } catch (error) {
    log.error({ err: error }, 'secrets and certificate cannot be read again: the old ones stay in use');
  }
}
