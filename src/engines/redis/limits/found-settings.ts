// Records the settings that a Redis server had before this monitor changed any, so that a release can restore them.

import { join } from 'node:path';
import * as z from 'zod/mini';
import type { ServerId } from '../../../../sentinel/index.js';
import { JsonFile } from '../../../platform/files/json-file.js';
import type { RedisLink } from '../connection/link.js';
import { isForbidding, settingOf } from '../connection/reply.js';
import type { LimitsFileOptions } from './limits-file.js';

/** The settings that Quorate or redis-managed.conf overwrites. The fence comes last, so that it is lifted last. */
export const MANAGED_SETTINGS = [
  'repl-diskless-sync',
  'repl-diskless-sync-delay',
  'repl-backlog-ttl',
  'min-replicas-max-lag',
  'min-replicas-to-write',
] as const;

export type ManagedSetting = (typeof MANAGED_SETTINGS)[number];

/** By name. A setting that is unknown is absent. */
export type Settings = Readonly<Partial<Record<string, string>>>;

const fileSchema = z.record(z.string(), z.record(z.string(), z.optional(z.string())));

/** Stored in `settings.json`, for the servers of all groups. */
export class FoundSettings {
  readonly #file: JsonFile<Record<string, Settings>>;
  readonly #known: Record<string, Settings>;

  constructor({ directory, fs, log }: LimitsFileOptions) {
    const file = join(directory, 'settings.json');
    const onError = (err: unknown) => log.warn({ file, err }, 'cannot save the original settings');
    this.#file = new JsonFile({ fs, file, schema: fileSchema, onError });
    this.#known = this.#file.read() ?? {};
  }

  of(server: ServerId): Settings {
    return this.#known[server] ?? {};
  }

  /** Call with every probe: only the first one reads them, and it does so before any action on the same connection. */
  async note(server: ServerId, link: RedisLink): Promise<void> {
    if (server in this.#known) return;
    const settings = await readSettings(link);
    if (settings === null || server in this.#known) return;
    this.#known[server] = settings;
    this.#file.save(this.#known);
  }

  forget(server: ServerId): void {
    if (!(server in this.#known)) return;
    delete this.#known[server];
    this.#file.save(this.#known);
  }

  settled(): Promise<void> {
    return this.#file.settled();
  }
}

/** Empty if CONFIG is forbidden, and null if the server is busy or loading. */
export async function readSettings(link: RedisLink): Promise<Settings | null> {
  const replies = await Promise.all(MANAGED_SETTINGS.map((name) => link.call('CONFIG', 'GET', name)));
  if (replies.some((reply) => reply.kind === 'error' && !isForbidding(reply))) return null;
  return Object.fromEntries(
    replies.map((reply, index) => [MANAGED_SETTINGS[index] ?? '', settingOf(reply) ?? undefined]),
  );
}

/** The words `NAME=VALUE` in a reply of `quorate-process`. */
export function settingsIn(reply: string): Settings {
  return Object.fromEntries([...reply.matchAll(/(\S+)=(\S+)/g)].map(([, name = '', value]) => [name, value]));
}
