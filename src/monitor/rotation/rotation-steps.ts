// This host's part in a rotation: it stores each step in the keyring, and applies it to the local servers. Every step
// can be repeated.

import { isDeepStrictEqual } from 'node:util';
import { hostOf, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import type { HostFinding } from '../../api/config.js';
import { credentialFiles, valuesIn, type CredentialFile } from '../../config/credential-files.js';
import type { PasswordChange } from '../../engines/contract/engine.js';
import type { Auth } from '../../engines/contract/engine-kind.js';
import { AppError } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { MAX_SECRETS } from '../../platform/secrets.js';
import { beginRotation, entryOf, valuesToSave, type KeyringEntry } from '../../store/keyring.js';
import { credentialText, staleFileText, unfinishedText } from '../../texts/rotation-text.js';
import type { Credentials } from '../host/credentials.js';
import type { Groups } from '../groups/groups.js';
import type { TrackedFile } from '../cluster/host-file.js';

export interface RotationStepsOptions {
  readonly self: MonitorId;
  readonly hosts: () => readonly MonitorId[];
  readonly file: Pick<TrackedFile, 'loaded'>;
  readonly credentials: Credentials;
  readonly groups: Pick<Groups, 'get' | 'settings'>;
  /** Whether the cluster holds the password of the group. */
  readonly hasStoredPassword: (group: string) => boolean;
  readonly serversOf: (group: string) => readonly ServerId[];
  /** Called when the secrets in force have changed. */
  readonly onSecrets: () => void;
  readonly log: Pick<Log, 'info'>;
}

/** What this host uses now. */
interface Credential {
  /** Null if the cluster holds the password. */
  readonly file: CredentialFile | null;
  readonly user: string | null;
  readonly inForce: readonly string[];
  readonly entry: KeyringEntry | undefined;
}

const SERVER_TIMEOUT_MS = 5000;

/** The methods reject with AppError. E_BUSY means that a later attempt may succeed. */
export class RotationSteps {
  readonly #options: RotationStepsOptions;

  constructor(options: RotationStepsOptions) {
    this.#options = options;
  }

  /** Changes nothing. Null if this host needs no such credential. */
  async check(group: string | null): Promise<Credential | null> {
    const found = this.#find(group);
    if (found === null) return null;
    const { entry, inForce } = found;
    const source = found.file?.path ?? credentialText(group);
    if (entry !== undefined && entry.step !== 'finish' && !inForce.includes(entry.next))
      throw new AppError('E_CONFLICT', `${source} was changed during the rotation; restore its earlier content`);
    if (inForce.length >= MAX_SECRETS && entry?.step !== 'add' && entry?.step !== 'prefer')
      throw new AppError('E_NOT_ELIGIBLE', `${source} has ${MAX_SECRETS} secrets; remove one, and reload the monitor`);
    await this.#changeServers(group, { step: 'check', next: inForce[0] ?? '', previous: inForce.slice(1) });
    return found;
  }

  /** The value is stored before any server accepts it. */
  async add(rotation: Pick<KeyringEntry, 'group' | 'number' | 'next'>): Promise<void> {
    const found = this.#find(rotation.group);
    if (found === null) return;
    const { file, entry, inForce } = found;
    if (entry === undefined || entry.number < rotation.number) {
      const loaded = rotation.group === null ? this.#options.file.loaded.config.secrets : [];
      const inFile = [...loaded, ...(file === null ? [] : valuesIn(file))];
      await this.#store(beginRotation(entry, rotation, { inForce, inFile }));
    } else if (entry.next !== rotation.next) throw conflict();
    await this.advance(rotation, 'add');
  }

  /** `finish` is stored last, so that the rotation counts as unfinished while a server accepts the old password. */
  async advance(
    { group, number }: Pick<KeyringEntry, 'group' | 'number'>,
    step: Exclude<PasswordChange['step'], 'check'>,
  ): Promise<void> {
    const found = this.#find(group);
    if (found === null) return;
    const { entry } = found;
    if (entry?.number !== number) throw conflict();
    if (entry.step === 'finish') return;
    if (step === 'prefer' && entry.step === 'add') await this.#store({ ...entry, step });
    await this.#changeServers(group, { step, next: entry.next, previous: entry.previous });
    if (step === 'finish') await this.#store({ ...entry, step, previous: [] });
  }

  /** Reads the files. */
  findings(): readonly HostFinding[] {
    const { file, credentials } = this.#options;
    const files = credentialFiles(file.loaded);
    return credentials.keyring().flatMap((entry): readonly HostFinding[] => {
      const { group, step } = entry;
      const own = files.find((each) => each.group === group);
      if (own === undefined && this.#storedAuth(group) === null) return [];
      const inFile = own === undefined ? [] : valuesIn(own);
      const isStale = own !== undefined && !isDeepStrictEqual(valuesToSave(entry, inFile), inFile);
      return [
        ...(step === 'finish' ? [] : [{ kind: 'rotation-unfinished', text: unfinishedText(group, step) } as const]),
        ...(isStale ? [{ kind: 'file-outdated', text: staleFileText(group, own.path) } as const] : []),
      ];
    });
  }

  /** The login of a running group whose password the cluster holds; otherwise null. */
  #storedAuth(group: string | null): Auth | null {
    const { groups, hasStoredPassword } = this.#options;
    const auth = group !== null && hasStoredPassword(group) ? groups.settings(group)?.auth : null;
    return auth?.passwords === undefined || auth.file !== undefined ? null : auth;
  }

  #find(group: string | null): Credential | null {
    const { file: hostFile, credentials } = this.#options;
    const { loaded } = hostFile;
    const file = credentialFiles(loaded).find((each) => each.group === group) ?? null;
    const stored = this.#storedAuth(group);
    const auth = stored ?? loaded.config.groups.find(({ name }) => name === group)?.auth ?? null;
    if (file !== null || stored !== null) {
      const inForce = auth?.passwords ?? credentials.secrets();
      return { file, user: auth?.user ?? null, inForce, entry: entryOf(credentials.keyring(), group) };
    }
    if (group !== null && auth === null && this.#serversHere(group).length === 0) return null;
    const key = group === null ? 'monitor.secret_file' : `auth.password_file for ${group}`;
    throw new AppError(
      'E_NOT_ELIGIBLE',
      `${loaded.path} has no ${key}, and only what is in a file or in the cluster can be rotated`,
    );
  }

  async #store(entry: KeyringEntry): Promise<void> {
    const { credentials, onSecrets, log } = this.#options;
    await credentials.store(entry);
    log.info({ credential: credentialText(entry.group), number: entry.number, step: entry.step }, 'rotation');
    if (entry.group === null) onSecrets();
  }

  async #changeServers(group: string | null, change: Omit<PasswordChange, 'timeoutMs'>): Promise<void> {
    if (group === null) return;
    for (const server of this.#serversHere(group)) {
      const running = this.#options.groups.get(group);
      if (running === undefined) throw new AppError('E_BUSY', `the group ${group} is not running`);
      const result = await running.changePassword?.(server, { ...change, timeoutMs: SERVER_TIMEOUT_MS });
      if (result === undefined)
        throw new AppError('E_NOT_ELIGIBLE', `${group} is not a Redis or PostgreSQL group that Quorate leads`);
      if (!result.isDone) throw new AppError(result.isForbidden === true ? 'E_NOT_ELIGIBLE' : 'E_BUSY', result.reason);
    }
  }

  /** A server that has no local monitor is changed by every host. */
  #serversHere(group: string): readonly ServerId[] {
    const { self, hosts, serversOf } = this.#options;
    const others = hosts().flatMap((host) => (hostOf(host) === hostOf(self) ? [] : hostOf(host)));
    return serversOf(group).filter((server) => !others.includes(hostOf(server)));
  }
}

function conflict(): AppError {
  return new AppError('E_CONFLICT', 'another rotation has begun');
}
