// Typed requests for the cluster configuration and the hosts of the cluster.

import { doneDocumentSchema } from '../../api/change.js';
import {
  configChangeDocumentSchema,
  configDocumentSchema,
  type ConfigChangeDocument,
  type ConfigDocument,
} from '../../api/config.js';
import { retryOnConflict } from '../../config/cluster/conflicts.js';
import type { Permit } from '../../config/permits.js';
import type { MonitorClient } from './monitor-client.js';

export interface ConfigOptions {
  readonly force?: boolean | undefined;
  readonly yes?: boolean | string | undefined;
  readonly dryRun?: boolean | undefined;
  readonly reason?: string | undefined;
}

/** The fields of `POST /api/v1/config/apply` that say what to change. */
export interface ConfigBody {
  readonly configuration: object;
  readonly file?: string;
  readonly prune?: boolean;
  readonly rollback?: boolean;
  readonly credential?: string;
  readonly permit?: Permit;
}

export type ConfigEdit = (current: ConfigDocument) => ConfigBody | Promise<ConfigBody>;

export function fetchConfig(client: MonitorClient): Promise<ConfigDocument> {
  return client.get('/api/v1/config', configDocumentSchema);
}

/** Applies `edit` again if another change comes between the read and the write, so that neither is lost. */
export function editConfig(
  client: MonitorClient,
  edit: ConfigEdit,
  options: ConfigOptions,
): Promise<ConfigChangeDocument> {
  return retryOnConflict(async () => {
    const current = await fetchConfig(client);
    return requestConfig(client, current.revision, await edit(current), options);
  });
}

/** Rejects with E_CONFLICT unless revision `base` is in force. */
export function requestConfig(
  client: MonitorClient,
  base: number,
  given: ConfigBody,
  { force = false, yes = false, dryRun = false, reason = '' }: ConfigOptions,
): Promise<ConfigChangeDocument> {
  const body = { ...given, base_revision: base, reason, force, yes, dry_run: dryRun };
  return client.change('POST', '/api/v1/config/apply', { body, read: configChangeDocumentSchema });
}

export async function requestHosts(
  client: MonitorClient,
  verb: 'add' | 'remove' | 'reset',
  host?: string,
): Promise<string> {
  const body = host === undefined ? {} : { host };
  return (await client.change('POST', `/api/v1/hosts/${verb}`, { body, read: doneDocumentSchema })).text;
}
