import { writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { AppError, EXIT, errorMessage } from '../../../platform/errors.js';
import { askEveryMonitor, type MonitorAnswer } from '../../client/every-monitor.js';
import type { GroupOptions } from '../../client/options.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Io } from '../../terminal/io.js';
import { styleOf, type Style } from '../../terminal/style.js';
import { packHost, type PackedHost } from './pack-host.js';
import { tarOf, type PackedFile } from './tar.js';

/** `ts report`: packs what all monitors know into one file, for somebody who is asked for help. */
export async function report(io: Io, options: GroupOptions): Promise<number> {
  let named = '';
  const hosts = await askEveryMonitor(io, options, (client, group) => {
    named = group;
    return packHost(client, group);
  });
  const nowUnixMs = Date.now();
  const time = new Date(nowUnixMs).toISOString().replace(/[-:]|\.\d+/g, '');
  const folder = `quorate-report-${plain(named)}-${time}`;
  const files = hosts.flatMap(({ monitor, answer }) =>
    'files' in answer ? answer.files.map(({ name, text }) => ({ name: `${plain(monitor)}/${name}`, text })) : [],
  );
  const contents: PackedFile = { name: 'contents.txt', text: renderContents(hosts) };
  await save(`${folder}.tar.gz`, gzipSync(tarOf(folder, [contents, ...files], nowUnixMs)));
  io.stdout.write(`${renderContents(hosts, styleOf(io, options))}\nPacked into ${folder}.tar.gz\n`);
  return hosts.every(({ answer }) => 'files' in answer && answer.missing.length === 0) ? EXIT.ok : EXIT.degraded;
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
