// The secrets, certificate and notification passwords, which SIGHUP reloads without a restart.

import type { MonitorConfig, NotificationConfig } from '../config/config.js';
import { MonitorTls } from '../net/tls/monitor-tls.js';

export interface Credentials {
  /** Preferred first; empty if authentication is disabled. */
  readonly secrets: () => readonly string[];
  /** For privileged RESP commands; null if they are disabled. */
  readonly password: () => string | null;
  readonly tls: MonitorTls;
  /** With the current passwords. */
  readonly notifications: () => NotificationConfig;
  /** Throws, changing nothing, if the certificate is unusable. */
  replace(config: CredentialConfig): void;
}

/** The part of a configuration that can change without a restart. */
export type CredentialConfig = Pick<MonitorConfig, 'secrets' | 'password' | 'tls' | 'notifications'>;

export function createCredentials(config: CredentialConfig): Credentials {
  let { secrets, password, notifications } = config;
  const tls = new MonitorTls(config.tls);
  return {
    secrets: () => secrets,
    password: () => password,
    tls,
    notifications: () => notifications,
    replace: (other) => {
      tls.replace(other.tls);
      ({ secrets, password, notifications } = other);
    },
  };
}
