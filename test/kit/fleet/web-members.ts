// Minimal web servers as the members of an HTTP group.

import { HOSTS, type Fleet } from './fleet.js';

/** Responds with the status in its host's `status-PORT` file, or with 200. */
const SERVER = `const [host, port] = process.argv.slice(1), fs = require('fs'), file = 'status-' + port;
require('http').createServer((_, answer) => answer.writeHead(fs.existsSync(file) ? Number(fs.readFileSync(file)) : 200).end(host)).listen(port, host)`;

export function startWebMembers(fleet: Fleet, port: number, hosts: readonly number[] = HOSTS) {
  return Promise.all(
    hosts.map((n) => fleet.start(n, `web-${port}`, [process.execPath, '-e', SERVER, fleet.address(n), String(port)])),
  );
}
