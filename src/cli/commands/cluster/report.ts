// The support bundle: state, history, configuration and logs from every monitor, in one archive.

import { writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { createTar } from 'nanotar';
import { AppError, EXIT, errorMessage } from '../../../platform/errors.js';
import { askEveryMonitor, type MonitorAnswer } from '../../client/every-monitor.js';
import type { ShowOptions } from '../../client/session.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Io } from '../../terminal/io.js';
import { styleOf, type Style } from '../../terminal/style.js';
import { askCheck, askDiagnosis, askEvents, askGroups, askHistory } from '../../client/questions.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { renderLeaseTables, renderMonitorTables } from '../../tables/group-tables.js';
import { renderServerTables } from '../../tables/server-table.js';
import { renderJson } from '../../terminal/json-output.js';

interface PackedFile {
  readonly name: string;
  readonly text: string;
}

export async function report(io: Io, options: ShowOptions): Promise<number> {
  let named = '';
  const hosts = await askEveryMonitor(io, options, (client, group) => {
    named = group;
    return packHost(client, group);
  });
  const nowUnixMs = Date.now();
  const time = new Date(nowUnixMs).toISOString().replace(/[-:]|\.\d+/g, '');
  const file = `quorate-report-${plain(named)}-${time}.tar.gz`;
  const files = hosts.flatMap(({ monitor, answer }) =>
    'files' in answer ? answer.files.map(({ name, text }) => ({ name: `${plain(monitor)}/${name}`, text })) : [],
  );
  const contents: PackedFile = { name: 'contents.txt', text: renderContents(hosts) };
  await save(file, archiveOf(`quorate-report-${time}`, [contents, ...files], nowUnixMs));
  const gaps = hosts.map(({ monitor, answer }) => ({
    host: monitor,
    missing: 'files' in answer ? answer.missing : [answer.message],
  }));
  io.stdout.write(
    options.json === true
      ? renderJson({ file, hosts: gaps })
      : `${renderContents(hosts, styleOf(io, options))}\nPacked into ${file}\n`,
  );
  return gaps.every(({ missing }) => missing.length === 0) ? EXIT.ok : EXIT.degraded;
}

/** A .tar.gz. Paths are cut at 100 bytes: enough for an IPv6 address, but not for a group name as well. */
export function archiveOf(folder: string, files: readonly PackedFile[], mtime: number): Buffer {
  const entries = files.map(({ name, text }) => ({ name: `${folder}/${name}`, data: Buffer.from(text) }));
  const tar = createTar(entries, { attrs: { mode: '600', uid: 0, gid: 0, mtime } });
  // nanotar's padding does not always include the two zero blocks that end an archive.
  return gzipSync(Buffer.concat([tar, Buffer.alloc(1024)]));
}

/** Names come from the monitors, and must not lead to another folder. */
function plain(name: string): string {
  return name.replace(/[^A-Za-z0-9.-]/g, '_').slice(0, 64);
}

/** What is in the archive, and what is not. */
function renderContents(hosts: readonly MonitorAnswer<PackedHost>[], style?: Style): string {
  const rows = hosts.map(({ monitor, answer }) =>
    'files' in answer
      ? [monitor, answer.files.map(({ name }) => name).join(', '), answer.missing.join('; ') || '-']
      : [monitor, '-', `everything: ${answer.message}`],
  );
  return renderTextTable(['Host', 'Packed', 'Missing'], rows, style);
}

/** Only for the user who runs the command: the file has addresses and names of users. */
async function save(file: string, content: Buffer): Promise<void> {
  try {
    await writeFile(file, content, { mode: 0o600, flag: 'wx' });
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new AppError('E_USAGE', `cannot write the report: ${reason}`, {
      cause,
      hint: 'Run the command in a directory where you may write.',
    });
  }
}

/** What one monitor gave for the report. */
interface PackedHost {
  readonly files: readonly PackedFile[];
  /** The missing parts, each with the reason. */
  readonly missing: readonly string[];
}

/** Asks the monitor for everything that helps to find a cause. Rejects with AppError when it gives nothing. */
async function packHost(client: MonitorClient, group: string): Promise<PackedHost> {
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
