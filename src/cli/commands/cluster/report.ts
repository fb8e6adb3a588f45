// The support bundle: state, history, configuration and logs from every monitor, in one archive.

import { writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { createTar } from 'nanotar';
import { AppError, EXIT, errorMessage } from '../../../platform/errors.js';
import { inEachGroup, withAllMonitors, type MonitorResponse } from '../../client/all-monitors.js';
import type { ShowOptions } from '../../client/session.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Io } from '../../terminal/io.js';
import { styleOf, type Style } from '../../terminal/style.js';
import { fetchCheck, fetchDiagnosis, fetchEvents, fetchGroup, fetchHistory } from '../../client/requests.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { renderLeaseTables, renderMonitorTables } from '../../tables/group-tables.js';
import { renderServerTables } from '../../tables/server-table.js';
import { renderJson } from '../../terminal/json-output.js';

interface BundleFile {
  readonly name: string;
  readonly text: string;
}

export async function report(io: Io, options: ShowOptions): Promise<number> {
  const hosts = await withAllMonitors(io, options, collectHost);
  const nowUnixMs = Date.now();
  const time = new Date(nowUnixMs).toISOString().replace(/[-:]|\.\d+/g, '');
  const file = `quorate-report-${options.group === undefined ? '' : `${plain(options.group)}-`}${time}.tar.gz`;
  const files = hosts.flatMap(({ monitor, response }) =>
    'files' in response ? response.files.map(({ name, text }) => ({ name: `${plain(monitor)}/${name}`, text })) : [],
  );
  const contents: BundleFile = { name: 'contents.txt', text: renderContents(hosts) };
  await save(file, archiveOf(`quorate-report-${time}`, [contents, ...files], nowUnixMs));
  const gaps = hosts.map(({ monitor, response }) => ({
    host: monitor,
    missing: 'files' in response ? response.missing : [response.message],
  }));
  io.stdout.write(
    options.json === true
      ? renderJson({ file, hosts: gaps })
      : `${renderContents(hosts, styleOf(io, options))}\nSupport bundle written to ${file}\n`,
  );
  return gaps.every(({ missing }) => missing.length === 0) ? EXIT.ok : EXIT.degraded;
}

/** A .tar.gz. Paths are cut at 100 bytes: enough for an IPv6 address, but not for a group name as well. */
export function archiveOf(folder: string, files: readonly BundleFile[], mtime: number): Buffer {
  const entries = files.map(({ name, text }) => ({ name: `${folder}/${name}`, data: Buffer.from(text) }));
  const tar = createTar(entries, { attrs: { mode: '600', uid: 0, gid: 0, mtime } });
  // nanotar's padding does not always include the two zero blocks that end an archive.
  return gzipSync(Buffer.concat([tar, Buffer.alloc(1024)]));
}

/** Prevents path traversal through names received from monitors. */
function plain(name: string): string {
  return name.replace(/[^A-Za-z0-9.-]/g, '_').slice(0, 64);
}

function renderContents(hosts: readonly MonitorResponse<HostFiles>[], style?: Style): string {
  const rows = hosts.map(({ monitor, response }) =>
    'files' in response
      ? [monitor, response.files.map(({ name }) => name).join(', '), response.missing.join('; ') || '-']
      : [monitor, '-', `everything: ${response.message}`],
  );
  return renderTextTable(['Host', 'Included', 'Missing'], rows, style);
}

/** Readable only by its owner, because it contains addresses and user names. */
async function save(file: string, content: Buffer): Promise<void> {
  try {
    await writeFile(file, content, { mode: 0o600, flag: 'wx' });
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new AppError('E_USAGE', `cannot write the support bundle: ${reason}`, {
      cause,
      hint: 'Run the command in a writable directory.',
    });
  }
}

interface HostFiles {
  readonly files: readonly BundleFile[];
  /** The missing parts, each with the reason. */
  readonly missing: readonly string[];
}

/** Rejects with an AppError only if nothing could be collected. */
async function collectHost(client: MonitorClient, groups: readonly string[]): Promise<HostFiles> {
  const files: BundleFile[] = [];
  const missing: string[] = [];
  for (const [what, collect] of PARTS) {
    try {
      files.push(...(await collect(client, groups)));
    } catch (error) {
      // If the first request fails, the monitor is presumed down.
      if (!(error instanceof AppError) || files.length === 0) throw error;
      missing.push(`${what}: ${error.message}`);
    }
  }
  return { files, missing };
}

type Collector = (client: MonitorClient, groups: readonly string[]) => Promise<readonly BundleFile[]>;

/** More entries than a monitor retains. */
const ALL = '999999';

const PARTS: readonly (readonly [what: string, collect: Collector])[] = [
  [
    'tables',
    async (client, names) => {
      const groups = await inEachGroup(names, (group) => fetchGroup(client, group));
      const tables = [renderServerTables(groups), renderMonitorTables(groups), renderLeaseTables(groups)];
      return [
        { name: 'tables.txt', text: tables.join('\n') },
        { name: 'group.json', text: renderJson({ groups }) },
      ];
    },
  ],
  ['history', groupsFile('history.json', (client, group) => fetchHistory(client, group, ALL))],
  ['events', groupsFile('events.json', (client, group) => fetchEvents(client, group, ALL))],
  ['check', groupsFile('check.json', fetchCheck)],
  [
    'configuration and log',
    async (client) => {
      const { log, ...known } = await fetchDiagnosis(client);
      return [
        { name: 'configuration.json', text: renderJson(known) },
        { name: 'log.jsonl', text: log.map((line) => `${line}\n`).join('') },
      ];
    },
  ],
];

function groupsFile(name: string, fetch: (client: MonitorClient, group: string) => Promise<object>): Collector {
  return async (client, names) => {
    const groups = await inEachGroup(names, (group) => fetch(client, group));
    return [{ name, text: renderJson({ groups }) }];
  };
}
