// Floods RESP ports until it is killed: `resp-flood.ts ADDRESS:PORT ...`. Each target gets `--connections` connections,
// from this host's address or from `--senders` other addresses. It writes prepared bytes and discards the replies, so
// that it costs this machine little more than a remote flood would.

import { connect } from 'node:net';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { connections: { type: 'string', default: '20' }, senders: { type: 'string' } },
});

/** Each connection repeats one of these. */
const FLOODS: readonly Buffer[] = [
  repeated('PING\r\n'),
  repeated('SENTINEL MASTERS\r\n'),
  repeated('INFO\r\n'),
  // The most expensive kind of pattern to match: one with many ranges.
  repeated(
    `PSUBSCRIBE ${Array.from({ length: 8 }, (_, n) => `*[${'a-b'.repeat(18)}${n}]?`).join(' ')}\r\nPUNSUBSCRIBE\r\n`,
  ),
  repeated('CLIENT LIST\r\n'),
  Buffer.concat([Buffer.from('*2\r\n$4\r\nPING\r\n$4000000\r\n'), Buffer.alloc(60_000, 'x')]),
];
const AGAIN_AFTER_MS = 5;

for (const target of positionals) {
  const [host = '', port = ''] = target.split(':');
  for (let n = 0; n < Number(values.connections); n++) {
    const localAddress = values.senders === undefined ? undefined : `127.71.99.${1 + (n % Number(values.senders))}`;
    flood({ host, port: Number(port), localAddress }, n);
  }
}

function repeated(text: string): Buffer {
  return Buffer.from(text.repeat(Math.ceil(60_000 / text.length)));
}

function flood(target: { host: string; port: number; localAddress: string | undefined }, n: number): void {
  const bytes = FLOODS[n % FLOODS.length] ?? Buffer.alloc(0);
  const socket = connect({ ...target, onread: { buffer: Buffer.alloc(65_536), callback: () => true } });
  const send = (): void => {
    while (socket.writable && socket.write(bytes));
  };
  socket.on('connect', send).on('drain', send);
  socket.on('error', () => undefined);
  socket.on('close', () => setTimeout(() => flood(target, n), AGAIN_AFTER_MS));
}
