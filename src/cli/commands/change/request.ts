import * as z from 'zod/mini';
import { AppError, EXIT } from '../../../platform/errors.js';
import { parseJson } from '../../../platform/json.js';
import type { Io } from '../../terminal/io.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import type { RequestOptions } from '../../client/options.js';
import { askMonitors } from '../../client/session.js';

/** `ts request` sends one request to the HTTP interface, signs it where it changes something, and prints the answer. */
export async function request(io: Io, [method = '', path = '']: readonly string[], options: RequestOptions) {
  if (!path.startsWith('/')) throw usage(`"${path}" is not a path`, 'It begins with a slash, as in /api/v1/groups.');
  const ask = questionOf(method.toUpperCase(), path, options.data);
  io.stdout.write(`${JSON.stringify(await askMonitors(io, options, ask), null, 2)}\n`);
  return EXIT.ok;
}

function questionOf(
  method: string,
  path: string,
  data: string | undefined,
): (client: MonitorClient) => Promise<unknown> {
  const read = z.unknown();
  if (method === 'GET' && data === undefined) return (client) => client.get(path, read, { isSigned: true });
  if (method !== 'PUT' && method !== 'POST') {
    throw usage(
      `${method} cannot be sent${data === undefined ? '' : ' with data'}`,
      'Use GET, or PUT and POST with --data.',
    );
  }
  const body = readData(data ?? '{}');
  return (client) => client.change(method, path, { body, read });
}

function readData(data: string): object {
  const body = parseJson(data);
  if (typeof body === 'object' && body !== null) return body;
  throw usage('--data needs a JSON object', `For example --data '{"order": ["10.0.0.6", "10.0.0.5"]}'.`);
}

function usage(message: string, hint: string): AppError {
  return new AppError('E_USAGE', message, { hint });
}
