import { request } from 'node:http';

const TIMEOUT_MS = 2000;

/** The JSON that a monitor answers to a GET request. */
export async function getDocument(socket: string, path: string): Promise<unknown> {
  return JSON.parse(await getText(socket, path));
}

/** The same as text. */
export function getText(socket: string, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const asked = request({ socketPath: socket, path, timeout: TIMEOUT_MS }, (answer) => {
      let text = '';
      answer.setEncoding('utf8');
      answer.on('data', (part: string) => (text += part));
      answer.on('error', reject);
      answer.on('end', () => {
        if (answer.statusCode !== 200)
          return reject(new Error(`${path} is answered with ${answer.statusCode}: ${text}`));
        resolve(text);
      });
    });
    asked.on('timeout', () => asked.destroy(new Error(`${path} is not answered within ${TIMEOUT_MS} ms`)));
    asked.on('error', reject);
    asked.end();
  });
}
