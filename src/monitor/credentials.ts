// The secrets, password and certificate, which SIGHUP reloads without a restart.

import type { MonitorConfig } from '../config/config.js';
import { MonitorTls } from '../net/tls/monitor-tls.js';

export interface Credentials {
  /** Preferred first; empty if authentication is disabled. */
  readonly secrets: () => readonly string[];
  /** For privileged RESP commands; null if they are disabled. */
  readonly password: () => string | null;
  readonly tls: MonitorTls;
  /** Throws, changing nothing, if the certificate is unusable. */
  replace(config: CredentialConfig): void;
}

/** The part of a configuration that can change without a restart. */
export type CredentialConfig = Pick<MonitorConfig, 'secrets' | 'password' | 'tls'>;

export function createCredentials(config: CredentialConfig): Credentials {
  let { secrets, password } = config;
  const tls = new MonitorTls(config.tls);
  return {
    secrets: () => secrets,
    password: () => password,
    tls,
    replace: (other) => {
      tls.replace(other.tls);
      ({ secrets, password } = other);
    },
  };
}
