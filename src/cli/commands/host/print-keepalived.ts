// `ts print keepalived`: prints keepalived.conf for one or all hosts, or installs the local file.

import { hostname } from 'node:os';
import {
  movedGroups,
  withPresentServers,
  type KeepalivedFile,
} from '../../../host/virtual-address/keepalived/keepalived-files.js';
import { findKeepalived } from '../../../host/virtual-address/keepalived/keepalived-process.js';
import { canonicalHost } from '../../../platform/endpoint/host-port.js';
import { serversIn } from '../../../config/file/document.js';
import type { MonitorConfig } from '../../../config/config.js';
import { readConfig } from '../../../config/read.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import type { Io } from '../../terminal/io.js';
import { renderDone, renderJson } from '../../terminal/json-output.js';
import { readExisting, replaceFile, checkWithKeepalived, reloadKeepalived } from './keepalived-install.js';
import { localConfigFile, readLocalConfig } from './local-config.js';
import { fetchRunning } from './running-config.js';
import type { ChangeOptions } from '../../client/session.js';
import { printableLines } from '../../../platform/values/printable.js';

interface PrintOptions extends ChangeOptions {
  readonly host: string | undefined;
  readonly write: boolean | undefined;
  readonly reload: boolean | undefined;
}

export async function printKeepalived(io: Io, options: PrintOptions): Promise<number> {
  validateOptions(options);
  const config = await readSource(io, options);
  const { keepalivedFiles } = await import('../../../host/virtual-address/keepalived/keepalived-files.js');
  const files = keepalivedFiles({ ...config, groups: wantedGroups(config, options) });
  if (options.write === true) {
    if (options.json !== true) return installLocal(io, { config, files, options });
    let output = '';
    const code = await installLocal(
      { ...io, stdout: { write: (text) => (output += text) } },
      { config, files, options },
    );
    io.stdout.write(renderDone(output.trimEnd(), options));
    return code;
  }
  const shown = options.host === undefined ? files : [findHost(files, options.host)];
  io.stdout.write(options.json === true ? renderJson({ files: shown }) : shown.map(({ text }) => text).join('\n'));
  const local = shown.find(({ host }) => host === config.address);
  return local === undefined ? EXIT.ok : validateLocal(io, local, '');
}

function validateOptions({ write = false, reload = false, group, host }: PrintOptions): void {
  if (reload && !write) throw usage('--reload requires --write', 'Add --write, or run systemctl reload keepalived.');
  if (write && (group !== undefined || host !== undefined)) {
    throw usage(
      '--write cannot be used with --group or --host',
      '--write always installs the local file, with all groups.',
    );
  }
}

/** keepalived runs as root, so only root's file decides which addresses it moves. The cluster supplies the members. */
async function readSource(io: Io, options: PrintOptions): Promise<MonitorConfig> {
  const config = readConfig(localConfigFile(io, options), { hostName: hostname() });
  const running = await fetchRunning(io, options);
  if (running === null) return readLocalConfig(io, options);
  return withPresentServers(config, new Map(running.groups.map((group) => [group.name, serversIn(group)])));
}

function wantedGroups(config: MonitorConfig, { group }: PrintOptions): MonitorConfig['groups'] {
  const moved = movedGroups(config);
  const known = moved.map(({ name }) => name).join(', ');
  if (moved.length === 0) {
    throw usage('no group uses keepalived for its addresses', 'Set address_mode: keepalived in the group.');
  }
  if (group === undefined) return moved;
  const named = moved.filter(({ name }) => name === group);
  if (named.length > 0) return named;
  throw new AppError('E_UNKNOWN_GROUP', `group ${group} does not use keepalived for its addresses`, {
    hint: `These groups do: ${known}.`,
  });
}

function findHost(files: readonly KeepalivedFile[], named: string): KeepalivedFile {
  const address = canonicalHost(named) ?? named;
  const found = files.find(({ host }) => host === address);
  if (found !== undefined) return found;
  throw usage(`${named} is not a host of these groups`, `The hosts are: ${files.map(({ host }) => host).join(', ')}.`);
}

interface Installation {
  readonly config: MonitorConfig;
  readonly files: readonly KeepalivedFile[];
  readonly options: PrintOptions;
}

/** Prints the diff first, and never installs a file that keepalived rejects. */
async function installLocal(io: Io, { config, files, options }: Installation): Promise<number> {
  const local = files.find(({ host }) => host === config.address);
  if (local === undefined || config.keepalived === null) {
    throw usage(`${config.address} has no server of these groups`, 'Run this on a host that has one.');
  }
  const { configFile, pidFile } = config.keepalived;
  const existing = await readExisting(configFile);
  if (existing === local.text) io.stdout.write(`${configFile} is up to date\n`);
  else {
    io.stdout.write(printableLines(await differenceOf(configFile, existing ?? '', local.text)));
    const code = await validateLocal(io, local, 'Nothing was written. ');
    if (code !== EXIT.ok || options.dryRun === true) return code;
    const hasSecret = movedGroups(config).some(({ keepalived }) => keepalived.password !== null);
    await replaceFile(configFile, local.text, hasSecret);
    io.stdout.write(`${configFile} was written\n`);
  }
  if (options.reload === true && options.dryRun !== true) {
    io.stdout.write(`keepalived (process ${await reloadKeepalived(pidFile)}) is reloading\n`);
  } else if (existing !== local.text) io.stdout.write('To apply it: systemctl reload keepalived\n');
  return EXIT.ok;
}

async function differenceOf(file: string, existing: string, wanted: string): Promise<string> {
  const { createTwoFilesPatch } = await import('diff');
  return createTwoFilesPatch(file, `${file} (new)`, existing, wanted, undefined, undefined, { context: 3 });
}

/** Reports on stderr, because stdout carries the file. `outcome` prefixes the hint if the file is rejected. */
async function validateLocal(io: Io, { host, text }: KeepalivedFile, outcome: string): Promise<number> {
  const program = io.keepalived === undefined ? findKeepalived() : io.keepalived;
  const verdict = await checkWithKeepalived(program, text);
  switch (verdict.kind) {
    case 'accepted':
      io.stderr.write(`keepalived -t accepts the local file for ${host}\n`);
      return EXIT.ok;
    case 'missing':
      io.stderr.write(`warning: keepalived is not installed; skipped validation of the file for ${host}\n`);
      return EXIT.ok;
    case 'refused':
      throw new AppError('E_KEEPALIVED', `keepalived -t rejects the local file for ${host}:\n${verdict.output}`, {
        hint: `${outcome}Correct the interface in quorate.yaml, or the network of this host.`,
      });
  }
}

function usage(message: string, hint: string): AppError {
  return new AppError('E_USAGE', message, { hint });
}
