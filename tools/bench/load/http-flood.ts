// Floods an HTTP port from 20 addresses until it is killed: `http-flood.ts serial|pipelined HOST PORT GROUP`.
// A serial client waits for a response before its next request; a pipelined one writes as fast as the socket allows.

import { connect } from 'node:net';

const [mode, host = '', port, group] = process.argv.slice(2);
const PATHS = ['/primary', '/metrics', '/healthz', `/api/v1/groups/${group}`, '/nothing'];
const RECONNECT_MS = 50;

for (let n = 0; n < 20; n++) {
  flood(`127.71.99.${n + 1}`, `GET ${PATHS[n % PATHS.length]} HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
}

function flood(localAddress: string, request: string): void {
  const socket = connect({ host, port: Number(port), localAddress });
  socket.on('error', () => undefined).on('close', () => setTimeout(flood, RECONNECT_MS, localAddress, request));
  if (mode === 'serial') {
    socket.on('data', (chunk) => chunk.includes('HTTP/1.1 ') && socket.write(request)).write(request);
    return;
  }
  const bytes = Buffer.alloc(request.length * 1000, request);
  const send = (): void => {
    while (socket.writable && socket.write(bytes));
  };
  socket.on('connect', send).on('drain', send).resume();
}
