// `ts invite`: locks what a new host needs with a new token, and leaves it with the monitor of this host.

import { hostname } from 'node:os';
import { basename, dirname, resolve } from 'node:path';
import { MAX_MEMBERS } from '../../../../sentinel/index.js';
import { invitationProof } from '../../../api/join.js';
import { doneDocumentSchema } from '../../../api/change.js';
import { credentialFiles, readKeyring, valuesIn } from '../../../config/credential-files.js';
import { referencedKeys } from '../../../config/file/referenced-files.js';
import type { HostFile } from '../../../config/load.js';
import { readHostFile, readWhole } from '../../../config/read.js';
import { HTTP_PORT, joinAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { duration } from '../../../platform/values/quantity.js';
import { valueOf } from '../../../platform/values/reading.js';
import { entryOf, valuesInForce } from '../../../store/keyring.js';
import { fetchConfig } from '../../client/cluster-config.js';
import { withMonitor, type ChangeOptions, type CommonOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderDone, renderJson } from '../../terminal/json-output.js';
import { localConfigFile } from '../host/local-config.js';
import { ConfigText } from './config-text.js';
import { localPortOf, readAuthority, setupOf } from './host.js';
import { createToken, isSharedName, lockContent, readChosenToken, type Content, type Token } from './token.js';

export interface InviteOptions {
  readonly hosts: string | undefined;
  readonly expires: string | undefined;
  readonly tokenFile: string | undefined;
}

export interface Terms {
  readonly hosts: number;
  readonly expires: string;
  /** Null for a random token. */
  readonly chosen: Token | null;
}

export async function invite(io: Io, options: ChangeOptions & InviteOptions): Promise<number> {
  const terms = readTerms(options, 1);
  const file = readHostFile(localConfigFile(io, options), { hostName: hostname() });
  if (options.dryRun === true) {
    await contentOf(io, file);
    io.stdout.write(
      renderDone(`Would issue a token for ${terms.hosts} of the hosts to come, valid for ${terms.expires}.`, options),
    );
    return EXIT.ok;
  }
  const issued = await issue(io, file, terms);
  io.stdout.write(options.json === true ? renderJson({ done: true, ...issued }) : `${issued.text}\n`);
  return EXIT.ok;
}

/** @throws AppError E_USAGE */
export function readTerms({ hosts, expires = '1h', tokenFile }: InviteOptions, defaultHosts: number): Terms {
  const count = Number(hosts ?? defaultHosts);
  const kind = duration('1s', '30d');
  if (!Number.isInteger(count) || count < 1 || count > MAX_MEMBERS)
    throw new AppError('E_USAGE', `--hosts must be a whole number from 1 to ${MAX_MEMBERS}, not "${hosts}"`);
  if (valueOf(kind, expires) === null)
    throw new AppError('E_USAGE', `--expires must be ${kind.form}, not "${expires}"`, { hint: 'For example: 1h' });
  return { hosts: count, expires, chosen: tokenFile === undefined ? null : readChosenToken(tokenFile) };
}

/** The options that select the monitor of this host, and no other. */
export function localMonitorOf({ path, config }: HostFile): CommonOptions {
  return { config: path, monitor: [joinAddress(config.address, config.httpPort)] };
}

/** `text` tells the operator what to run. */
export async function issue(io: Io, file: HostFile, { hosts, expires, chosen }: Terms) {
  const content = await contentOf(io, file);
  const token = chosen ?? createToken();
  const invitation = { key: token.key, content: lockContent(token, content) };
  const body = { ...invitation, hosts, expires, proof: invitationProof(file.config.tls?.key ?? '', invitation) };
  await withMonitor(io, localMonitorOf(file), (client) =>
    client.change('POST', '/api/v1/invitations', { body, read: doneDocumentSchema }),
  );
  const { address: host, httpPort } = file.config;
  const address = httpPort === HTTP_PORT ? host : joinAddress(host, httpPort);
  const command = `${io.programName ?? 'ts'} join ${address}${chosen === null ? '' : ' --token-file FILE'}`;
  const where = hosts === 1 ? 'the new host' : `each of the ${hosts} other hosts`;
  const asked = `It asks for this token. Keep the token private: it gives access to all data.\n\n  ${token.text}\n`;
  const text = `Within ${expires}, run this on ${where}:\n\n  ${command}\n${chosen === null ? `\n${asked}` : ''}`;
  // A token of the operator's own choice stays out of the logs of a playbook.
  return { address, ...(chosen === null && { token: token.text }), command, text };
}

async function contentOf(io: Io, file: HostFile): Promise<Content> {
  const authority = readAuthority(file);
  const { groups, address } = file.config;
  const local = groups.filter((group) => !group.isWatched && localPortOf(group, address) !== null);
  const descriptions = local.map(
    async (group) => [group.name, (await setupOf(group.engine))?.describe?.(group)] as const,
  );
  const { configuration } = await withMonitor(io, localMonitorOf(file), fetchConfig);
  return {
    config: withWatchdogs(file, configuration.groups).toString(),
    addressed: configuration.groups.filter(hasVirtualAddress).map(({ name }) => name),
    authority,
    files: sharedFilesOf(file),
    descriptions: Object.fromEntries(await Promise.all(descriptions)),
  };
}

type RunningGroup = Awaited<ReturnType<typeof fetchConfig>>['configuration']['groups'][number];

function hasVirtualAddress(group: RunningGroup): boolean {
  return [group['virtual_addresses'] ?? [], group['reader_addresses'] ?? []].flat().length > 0;
}

/** A host builds its watchdogs when it starts, before it has the cluster configuration. */
function withWatchdogs(file: HostFile, groups: readonly RunningGroup[]): ConfigText {
  const text = ConfigText.of(file);
  for (const [index, { name }] of file.config.groups.entries()) {
    const running = groups.find((group) => group.name === name);
    if (running !== undefined) text.set(['groups', index, 'watchdog'], running['watchdog']);
  }
  return text;
}

/** With the credentials in force, which a rotation may not have saved yet. Certificates and their keys are not shared. */
function sharedFilesOf(file: HostFile): Content['files'] {
  const keyring = readKeyring(file.config);
  if (keyring.some(({ step }) => step !== 'finish')) {
    throw new AppError('E_NOT_READY', 'a rotation has not finished', {
      hint: 'Finish it first. For the command, see ts status.',
    });
  }
  const rotated = new Map(
    credentialFiles(file).map((each) => [each.path, valuesInForce(entryOf(keyring, each.group), valuesIn(each))]),
  );
  const shared = referencedKeys(file.data)
    .filter(({ path }) => !path.includes('tls') || (path[0] === 'groups' && path.at(-1) === 'ca_file'))
    .map(({ path, file: named }) => ({ key: [...path], source: resolve(dirname(file.path), named) }));
  const sources = [...new Set(shared.map(({ source }) => source))];
  return sources.map((source, index) => {
    const name = basename(source);
    const isFree = isSharedName(name) && !sources.slice(0, index).some((each) => basename(each) === name);
    return {
      keys: shared.filter((each) => each.source === source).map(({ key }) => key),
      name: isFree ? name : `${index}-${name.replace(/[^\w.-]/g, '_').slice(-100)}`,
      text:
        rotated
          .get(source)
          ?.map((value) => `${value}\n`)
          .join('') ?? readWhole(source).text,
    };
  });
}
