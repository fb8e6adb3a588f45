// HTTP requests to a lab monitor through its relay's Unix socket.

import { request, type RequestOptions } from 'node:http';
import { REQUEST_TIMEOUT_MS } from '../../soon.js';

export async function getDocument(socket: string, path: string): Promise<unknown> {
  return JSON.parse(await getText(socket, path));
}

export async function getText(socket: string, path: string): Promise<string> {
  const { status, text } = await send({ socketPath: socket, path, timeout: REQUEST_TIMEOUT_MS });
  if (status !== 200) throw new Error(`${path} returned ${status}: ${text}`);
  return text;
}

export function send(options: RequestOptions, payload?: string): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const asked = request(options, (answer) => {
      let text = '';
      answer.setEncoding('utf8');
      answer.on('data', (part: string) => (text += part));
      answer.on('error', reject);
      answer.on('end', () => resolve({ status: answer.statusCode ?? 0, text }));
    });
    asked.on('timeout', () => asked.destroy(new Error(`${options.path} timed out after ${options.timeout} ms`)));
    asked.on('error', reject);
    asked.end(payload);
  });
}
