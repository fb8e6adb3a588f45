// `ts upgrade`. The package manager installs the versions; these commands concern only the feature level.

import { configChangeDocumentSchema } from '../../../api/config.js';
import { upgradeDocumentSchema, type UpgradeHost } from '../../../api/upgrade.js';
import { EXIT } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import { rangeText } from '../../../texts/level-text.js';
import { withMonitor, type ChangeOptions, type ShowOptions } from '../../client/session.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { printChange } from '../config/change.js';

/** Exits with 1 while a host cannot vote, so that a script can wait before it upgrades the next one. */
export async function showUpgrade(io: Io, options: ShowOptions): Promise<number> {
  const upgrade = await withMonitor(io, options, (client) => client.get('/api/v1/upgrade', upgradeDocumentSchema));
  const table = renderTextTable(['Host', 'Name', 'Version', 'Feature Levels', 'Status'], upgrade.hosts.map(rowOf));
  const lines = [table.trimEnd(), '', `Feature level in force: ${upgrade.feature_level ?? 'none'}`];
  io.stdout.write(options.json === true ? renderJson(upgrade) : `${[...lines, printable(upgrade.text)].join('\n')}\n`);
  return upgrade.hosts.every(({ is_voting }) => is_voting) ? EXIT.ok : EXIT.degraded;
}

export async function finishUpgrade(
  io: Io,
  options: ChangeOptions & { readonly reason: string | undefined },
): Promise<number> {
  const body = { reason: options.reason, dry_run: options.dryRun };
  const result = await withMonitor(io, options, (client) =>
    client.change('POST', '/api/v1/upgrade/finish', { body, read: configChangeDocumentSchema }),
  );
  printChange(io, options, result);
  return EXIT.ok;
}

function rowOf({ host, name, version, oldest_level: oldest, newest_level: newest, is_voting }: UpgradeHost): string[] {
  const levels = oldest === null || newest === null ? '-' : rangeText({ oldest, newest });
  return [host, name, version ?? '-', levels, is_voting ? 'ok' : 'not voting'].map(printable);
}
