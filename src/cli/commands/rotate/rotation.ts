// `ts rotate secret` and `ts rotate password`: request one step after the other, and print the progress.

import { rotationDocumentSchema, type RotationDocument, type RotationRequest } from '../../../api/rotation.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { seal } from '../../../platform/seal.js';
import { whyNotRotatable } from '../../../platform/secrets.js';
import { finishAdvice } from '../../../texts/rotation-text.js';
import { fetchConfig } from '../../client/cluster-config.js';
import { resolveGroup } from '../../client/requests.js';
import { retry } from '../../client/retry.js';
import { findOperator, withMonitor, type ChangeOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { readValueFile } from '../../terminal/value-file.js';

interface Plan {
  /** Null for the cluster secret. */
  readonly group: string | null;
  readonly steps: readonly RotationRequest['step'][];
  /** Holds the new value. */
  readonly file: string | undefined;
}

/** How long to wait for a server that is restarting, or has yet to receive the password. */
const BUSY_TIMEOUT_MS = 30_000;

const SAVE_ADVICE = 'The files on the hosts are unchanged. To update them, run on each host as root: ts rotate save';

export function rotateSecret(io: Io, options: ChangeOptions & { readonly secretFile: string | undefined }) {
  return rotate(io, options, { group: null, steps: ['add', 'prefer', 'finish'], file: options.secretFile });
}

/** Without a file, `--finish` begins no rotation: repeating it would lock out every client. */
export async function rotatePassword(
  io: Io,
  options: ChangeOptions & { readonly passwordFile: string | undefined; readonly finish: true | undefined },
): Promise<number> {
  const { passwordFile: file, finish = false } = options;
  const group = await withMonitor(io, options, (client) => resolveGroup(client, options.group));
  const begin = finish && file === undefined ? [] : (['add', 'prefer'] as const);
  return rotate(io, options, { group, steps: finish ? [...begin, 'finish'] : begin, file });
}

async function rotate(io: Io, options: ChangeOptions, { group, steps, file }: Plan): Promise<number> {
  const value = file === undefined ? null : await readValue(io, options, { file, isSecret: group === null });
  if (options.dryRun !== true)
    io.setInterruptMessage?.('\nts: interrupted. To resume the rotation, repeat the command.\n');
  let last: RotationDocument | null = null;
  for (const step of steps) {
    const body = { group: group ?? undefined, step, dry_run: options.dryRun };
    last = await retry(io, { codes: ['E_BUSY'], timeoutMs: BUSY_TIMEOUT_MS }, () =>
      request(io, options, body, step === 'add' ? value : null),
    );
    if (options.json !== true) io.stdout.write(`${last.text}\n`);
    if (!last.done || last.step === 'none') break;
  }
  if (options.json === true) io.stdout.write(renderJson({ done: last?.done, step: last?.step, text: last?.text }));
  else if (last?.done === true && last.step !== 'none') {
    if (steps.includes('add')) io.stdout.write(`${SAVE_ADVICE}\n`);
    if (group !== null && last.step === 'prefer') io.stdout.write(`${finishAdvice(group)}\n`);
  }
  return EXIT.ok;
}

/** Each request reads the secrets again, because the step before may have changed them. */
function request(io: Io, options: ChangeOptions, body: object, value: string | null): Promise<RotationDocument> {
  return withMonitor(io, options, async (client) => {
    const post = (more: object) =>
      client.change('POST', '/api/v1/rotate', { body: { ...body, ...more }, read: rotationDocumentSchema });
    if (value === null) return post({});
    const { public_key: publicKey } = await fetchConfig(client);
    return post({ sealed: seal(value, publicKey, (await findOperator(io, options)).secrets) });
  }).catch((cause: unknown) => {
    if (!(cause instanceof AppError) || cause.code !== 'E_TIMEOUT') throw cause;
    throw new AppError(cause.code, cause.message, { cause, hint: 'To resume the rotation, repeat the command.' });
  });
}

async function readValue(io: Io, options: ChangeOptions, { file, isSecret }: { file: string; isSecret: boolean }) {
  const value = readValueFile(file);
  const problem = whyNotRotatable(value, isSecret);
  if (problem !== null) throw new AppError('E_USAGE', `the content of ${file} ${problem}`);
  if ((await findOperator(io, options)).secrets.length > 0) return value;
  throw new AppError('E_UNAUTHORIZED', `the content of ${file} can be sent only with the cluster secret`, {
    hint: 'Run the command as root on a host of the cluster, or omit the file to generate a value.',
  });
}
