// `ts key`. A new key is generated here, and only its public half is sent to the monitors.

import { configChangeDocumentSchema, type ConfigChangeDocument } from '../../../api/config.js';
import { keysDocumentSchema } from '../../../api/keys.js';
import { generateKey, publicKeyOf } from '../../../api/signature.js';
import { keyText } from '../../../api/signed-request.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { localTime } from '../../../platform/values/times.js';
import { withMonitor, type ChangeOptions, type ShowOptions } from '../../client/session.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { printChange } from '../config/change.js';

type Options = ChangeOptions & { readonly reason: string | undefined };

/** Without `--json`, standard output has only the key, so that it can be redirected to a file. */
export async function createKey(
  io: Io,
  options: Options & { readonly role: string | undefined; readonly expires: string | undefined },
  name: string,
): Promise<number> {
  const key = generateKey(name);
  const body = { name, role: options.role ?? 'read', expires: options.expires, public_key: publicKeyOf(key) };
  const result = await request(io, options, 'create', body);
  if (options.json === true) io.stdout.write(renderJson({ ...result, key: result.done ? keyText(key) : null }));
  else if (!result.done) printChange(io, options, result);
  else {
    const text = `${result.text}\nStore the key now: it cannot be shown again.`;
    printChange({ ...io, stdout: io.stderr }, options, { ...result, text });
    io.stdout.write(`${keyText(key)}\n`);
  }
  return EXIT.ok;
}

export async function revokeKey(io: Io, options: Options, name: string): Promise<number> {
  printChange(io, options, await request(io, options, 'revoke', { name }));
  return EXIT.ok;
}

export async function setAnonymous(io: Io, options: Options, anonymous: string): Promise<number> {
  printChange(io, options, await request(io, options, 'anonymous', { anonymous }));
  return EXIT.ok;
}

export async function listKeys(io: Io, options: ShowOptions): Promise<number> {
  const document = await withMonitor(io, options, (client) => client.get('/api/v1/keys', keysDocumentSchema));
  const rows = document.keys.map(({ name, role, created_at, expires_at, is_expired }) => [
    name,
    role,
    localTime(new Date(created_at)),
    expires_at === null ? 'never' : `${localTime(new Date(expires_at))}${is_expired ? ' (expired)' : ''}`,
  ]);
  const table =
    rows.length === 0 ? 'There are no access keys.' : renderTextTable(['name', 'role', 'created', 'expires'], rows);
  const reading = `Reading without a key is ${document.anonymous === 'allow' ? 'allowed' : 'denied'}.`;
  io.stdout.write(options.json === true ? renderJson(document) : `${table.trimEnd()}\n${reading}\n`);
  return EXIT.ok;
}

async function request(io: Io, options: Options, verb: string, fields: object): Promise<ConfigChangeDocument> {
  const body = { ...fields, reason: options.reason, dry_run: options.dryRun };
  try {
    return await withMonitor(io, options, (client) =>
      client.change('POST', `/api/v1/keys/${verb}`, { body, read: configChangeDocumentSchema }),
    );
  } catch (cause) {
    if (!(cause instanceof AppError) || cause.code !== 'E_TIMEOUT') throw cause;
    const retry = verb === 'create' ? ' If the key is listed, revoke it and create it again.' : '';
    throw new AppError(cause.code, cause.message, { cause, hint: `To see the outcome, run ts key list.${retry}` });
  }
}
