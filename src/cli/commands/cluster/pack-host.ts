import { AppError } from '../../../platform/errors.js';
import { askCheck, askDiagnosis, askEvents, askGroups, askHistory } from '../../client/questions.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { renderLeaseTables } from '../../tables/lease-table.js';
import { renderMonitorTables } from '../../tables/monitor-table.js';
import { renderServerTables } from '../../tables/server-table.js';
import { renderJson } from '../../terminal/json-output.js';
import type { PackedFile } from './tar.js';

/** What one monitor gave for the report. */
export interface PackedHost {
  readonly files: readonly PackedFile[];
  /** The missing parts, each with the reason. */
  readonly missing: readonly string[];
}

/** Asks the monitor for everything that helps to find a cause. Rejects with AppError when it gives nothing. */
export async function packHost(client: MonitorClient, group: string): Promise<PackedHost> {
  const files: PackedFile[] = [];
  const missing: string[] = [];
  for (const [what, pack] of PARTS) {
    try {
      files.push(...(await pack(client, group)));
    } catch (error) {
      // Its first answer shows whether there is a monitor at all.
      if (!(error instanceof AppError) || files.length === 0) throw error;
      missing.push(`${what}: ${error.message}`);
    }
  }
  return { files, missing };
}

type Pack = (client: MonitorClient, group: string) => Promise<readonly PackedFile[]>;

/** More entries than a monitor keeps. */
const ALL = '999999';

const PARTS: readonly (readonly [what: string, pack: Pack])[] = [
  [
    'tables',
    async (client, group) => {
      const groups = await askGroups(client, group);
      const tables = [renderServerTables(groups), renderMonitorTables(groups), renderLeaseTables(groups)];
      return [
        { name: 'tables.txt', text: tables.join('\n') },
        { name: 'group.json', text: renderJson({ groups }) },
      ];
    },
  ],
  [
    'history',
    async (client, group) => [{ name: 'history.json', text: renderJson(await askHistory(client, group, ALL)) }],
  ],
  ['events', async (client, group) => [{ name: 'events.json', text: renderJson(await askEvents(client, group, ALL)) }]],
  ['check', async (client, group) => [{ name: 'check.json', text: renderJson(await askCheck(client, group)) }]],
  [
    'configuration and log',
    async (client) => {
      const { log, ...known } = await askDiagnosis(client);
      return [
        { name: 'configuration.json', text: renderJson(known) },
        { name: 'log.jsonl', text: log.map((line) => `${line}\n`).join('') },
      ];
    },
  ],
];
