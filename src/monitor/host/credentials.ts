// The secrets, password and certificate, which SIGHUP reloads without a restart, and the keyring.

import type { MonitorConfig } from '../../config/config.js';
import { readKeyring } from '../../config/credential-files.js';
import { MonitorTls } from '../../net/tls/monitor-tls.js';
import { DurableFile } from '../../platform/files/durable-file.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import { createSealKey, unseal } from '../../platform/seal.js';
import { entryOf, keyringFile, valuesInForce, type Keyring, type KeyringEntry } from '../../store/keyring.js';

export interface Credentials {
  /** Preferred first; empty if authentication is disabled. */
  readonly secrets: () => readonly string[];
  /** For privileged RESP commands; null if they are disabled. */
  readonly password: () => string | null;
  readonly tls: MonitorTls;
  readonly keyring: () => Keyring;
  /** The key for which clients and peers seal what they send to this process. */
  readonly publicKey: string;
  /** Null if the text was sealed with another secret, or for another process. */
  unseal(sealed: string): string | null;
  /** The entry is in force once it is on disk. Call it only after the previous call has settled. */
  store(entry: KeyringEntry): Promise<void>;
  /** Throws, changing nothing, if the certificate is unusable. */
  replace(config: CredentialConfig): void;
}

/** The part of a configuration that can change without a restart. */
export type CredentialConfig = Pick<MonitorConfig, 'secrets' | 'password' | 'tls'>;

/** Throws AppError E_STATE_UNREADABLE if the keyring is damaged. */
export function createCredentials(config: MonitorConfig, fs: FileSystem): Credentials {
  let { secrets, password } = config;
  let keyring = readKeyring(config);
  const file = new DurableFile({ fs, file: keyringFile(config) });
  const tls = new MonitorTls(config.tls);
  const key = createSealKey();
  const inForce = () => valuesInForce(entryOf(keyring, null), secrets);
  return {
    secrets: inForce,
    publicKey: key.publicKey,
    unseal: (sealed) => unseal(sealed, key, inForce()),
    password: () => password,
    tls,
    keyring: () => keyring,
    store: async (entry) => {
      const changed = [...keyring.filter(({ group }) => group !== entry.group), entry];
      await file.replace(`${JSON.stringify(changed)}\n`);
      keyring = changed;
    },
    replace: (other) => {
      tls.replace(other.tls);
      ({ secrets, password } = other);
    },
  };
}
