// Proves a snapshot by starting a private Redis server on it.

import { mkdtemp, open, readFile, rm, symlink } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { whyNotRun } from '../../../platform/processes/executable.js';
import { runToEnd } from '../../../platform/processes/run-command.js';
import { pause } from '../../../platform/timers.js';
import { countText, sizeText } from '../../../platform/values/measure-text.js';
import { Unverifiable, type BackupToolOptions } from '../../contract/jobs.js';
import { parseInfo, parsePairs } from '../connection/info.js';

const PROGRAMS = ['redis-server', 'valkey-server'];
/** The job's own timeout is shorter. */
const TIMEOUT_MS = 8 * 24 * 3_600_000;

const MODULE_ADVICE =
  'Add this to the group in quorate.yaml on each host, and reload quorated: scratch_server: [redis-server, --loadmodule, PATH]';

/** Describes what the server has loaded. `program` is `scratch_server`. */
export async function countKeys(
  file: string,
  { program: configured, databases }: { readonly program: readonly string[]; readonly databases: string | null },
  { signal, timers, onPercent, searchPath }: BackupToolOptions,
): Promise<string> {
  const found = PROGRAMS.filter((name) => whyNotRun(name, searchPath) === null).slice(0, 1);
  const program = configured.length > 0 ? configured : found;
  if (program.length === 0) throw new Unverifiable('this host has no redis-server: install it, or set scratch_server');
  await requireMemory(file);
  const dir = await mkdtemp(join(tmpdir(), 'quorate-scratch-'));
  await symlink(file, join(dir, 'dump.rdb'));
  const [unixsocket, logfile] = [join(dir, 'socket'), join(dir, 'log')];
  const settings = { port: '0', dir, unixsocket, logfile, save: '', databases: databases ?? '1024' };
  const command = [...program, ...Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value])];
  const end = new AbortController();
  const exit = runToEnd({ command, timeoutMs: TIMEOUT_MS, signal: AbortSignal.any([signal, end.signal]), timers });
  void exit.then(() => end.abort());
  try {
    for (; !end.signal.aborted; await pause(timers, 100)) {
      const info = parseInfo(await infoAt(unixsocket));
      onPercent(Number(info.get('loading_loaded_perc') ?? 0));
      if (info.get('loading') === '0') return `a scratch server has loaded ${countText(keysIn(info), 'key')}`;
    }
    const warnings = (await readFile(logfile, 'utf8').catch(() => '')).match(/(?<= # )(?!WARNING).*/g) ?? [];
    const reason = [(await exit).problem ?? [], warnings.slice(-2)].flat().join('; ');
    const advice = /module/i.test(reason) ? `. ${MODULE_ADVICE}` : '';
    throw new Error(`a scratch server cannot load it: ${reason}${advice}`);
  } finally {
    end.abort();
    await exit;
    await rm(dir, { recursive: true, force: true });
  }
}

function keysIn(info: ReadonlyMap<string, string>): number {
  const databases = [...info].filter(([name]) => /^db\d+$/.test(name));
  return databases.reduce((sum, [, value]) => sum + Number(parsePairs(value).get('keys')), 0);
}

/** Empty while the server is not listening. */
function infoAt(path: string): Promise<string> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    const socket = connect(path).on('data', (chunk: Buffer) => chunks.push(chunk));
    socket.on('error', () => socket.destroy()).on('close', () => resolve(Buffer.concat(chunks).toString()));
    socket.write('INFO\r\nQUIT\r\n');
  });
}

/** The real server may need the rest, to grow or to fork. */
const MAX_MEMORY_SHARE = 0.8;

async function requireMemory(file: string): Promise<void> {
  const [needed, available] = [await usedMemoryIn(file), process.availableMemory()];
  if (needed > MAX_MEMORY_SHARE * available)
    throw new Unverifiable(
      `a scratch server needs ${sizeText(needed)} of memory, and this host has ${sizeText(available)} available`,
    );
}

/** The header's field `used-mem` is a 32-bit integer after the byte 0xC2, or decimal digits after their count. */
async function usedMemoryIn(file: string): Promise<number> {
  const handle = await open(file);
  const { buffer } = await handle.read(Buffer.alloc(512), 0, 256).finally(() => void handle.close());
  const value = buffer.subarray(buffer.indexOf('used-mem') + 'used-mem'.length);
  return value[0] === 0xc2 ? value.readInt32LE(1) : Number(value.toString('latin1', 1, 1 + (value[0] ?? 0))) || 0;
}
