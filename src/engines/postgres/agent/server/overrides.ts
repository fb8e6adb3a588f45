// Parameter values that apply to one start only, and the records that the agent keeps about parameters.

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { parseJson } from '../../../../platform/json.js';
import type { Site } from '../../host/site.js';
import { replaceFile, setOffline, settingsIn } from './files.js';

/** Null stands for a parameter that postgresql.auto.conf does not set. */
type Values = Readonly<Record<string, string | null>>;

/**
 * `shared`: those that the agent has set from the cluster configuration. `running`: the values in effect of those that
 * are pending a restart. `overridden`: what to put back after the start.
 */
type RecordName = 'shared' | 'running' | 'overridden';

const schema = z.record(z.string(), z.nullable(z.string()));

export function recordFile({ workDir }: Site, name: RecordName): string {
  return join(workDir, `${name}-parameters.json`);
}

export function readRecord(site: Site, name: RecordName): Values {
  return schema.safeParse(parseJson(readOrEmpty(recordFile(site, name)))).data ?? {};
}

export async function writeRecord(site: Site, name: RecordName, values: Values): Promise<void> {
  if (!isDeepStrictEqual(values, readRecord(site, name)))
    await replaceFile(recordFile(site, name), JSON.stringify(values));
}

export function alteredSettings({ dataDir }: Site): ReadonlyMap<string, string> {
  return settingsIn(join(dataDir, 'postgresql.auto.conf'));
}

/** A start command takes no options, so the values go into the file. Once they are out again, a restart is pending. */
export async function overrideForOneStart(site: Site, values: Values): Promise<void> {
  const altered = alteredSettings(site);
  const before = Object.fromEntries(Object.keys(values).map((name) => [name, altered.get(name) ?? null]));
  await writeRecord(site, 'overridden', { ...before, ...readRecord(site, 'overridden') });
  await setOffline(site, values);
}
