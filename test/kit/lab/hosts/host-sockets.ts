// HTTP requests to a lab monitor through its relay's Unix socket.

import { request } from 'node:http';

const TIMEOUT_MS = 2000;

export async function getDocument(socket: string, path: string): Promise<unknown> {
  return JSON.parse(await getText(socket, path));
}

export function getText(socket: string, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const asked = request({ socketPath: socket, path, timeout: TIMEOUT_MS }, (answer) => {
      let text = '';
      answer.setEncoding('utf8');
      answer.on('data', (part: string) => (text += part));
      answer.on('error', reject);
      answer.on('end', () => {
        if (answer.statusCode !== 200) return reject(new Error(`${path} returned ${answer.statusCode}: ${text}`));
        resolve(text);
      });
    });
    asked.on('timeout', () => asked.destroy(new Error(`${path} timed out after ${TIMEOUT_MS} ms`)));
    asked.on('error', reject);
    asked.end();
  });
}
