// HTTP requests to a lab monitor through its relay's Unix socket.

import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { REQUEST_TIMEOUT_MS } from '../../soon.js';

export async function getDocument(socket: string, path: string): Promise<unknown> {
  return JSON.parse(await getText(socket, path));
}

export async function getText(socketPath: string, path: string): Promise<string> {
  const request = get({ socketPath, path, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  // A later error also fails the response.
  request.on('error', () => undefined);
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`${path} returned ${response.statusCode}: ${body}`);
  return body;
}
