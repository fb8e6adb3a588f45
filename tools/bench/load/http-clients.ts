// Generates ordinary HTTP load on one monitor: `http-clients.ts --group NAME ADDRESS:PORT`. It keeps 100 live pages
// open, and sends 100 scrapes and 500 probes per second. Responses are only counted, to keep its own cost low. On
// SIGTERM it prints a `LoadReport` and exits.

import { connect, type Socket } from 'node:net';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({ allowPositionals: true, options: { group: { type: 'string' } } });
const [host = '', port = ''] = (positionals[0] ?? '').split(':');

export interface LoadReport {
  readonly seconds: number;
  /** Messages to all pages. */
  readonly pages: number;
  readonly scrapes: number;
  readonly probes: number;
}

const PAGES = 100;
/** The number of source addresses for Prometheus and for the load balancers. */
const HOSTS = 10;
/** Each interval has one scrape and five probes. */
const EVERY_MS = 10;
const PROBES = ['/primary', '/replica?lag=10MB', '/read-only', '/health', '/readiness'];

const count = { pages: 0, scrapes: 0, probes: 0 };
const beganAtMs = performance.now();
for (let n = 0; n < PAGES; n++) openPage(`127.71.1.${n + 1}`);
const scrapers = Array.from({ length: HOSTS }, (_, n) => openScraper(`127.71.2.${n + 1}`));
let intervals = 0;
setInterval(() => {
  // Catch up if the timer fired late.
  for (; intervals < (performance.now() - beganAtMs) / EVERY_MS; intervals++) {
    scrapers[intervals % HOSTS]?.();
    for (const path of PROBES) probe(path, `127.71.3.${1 + (intervals % HOSTS)}`);
  }
}, EVERY_MS);
process.on('SIGTERM', () => {
  const report: LoadReport = { seconds: (performance.now() - beganAtMs) / 1000, ...count };
  process.stdout.write(JSON.stringify(report), () => process.exit());
});

/** Reconnects as a browser does. */
function openPage(localAddress: string): void {
  const socket = open(localAddress, 'pages', '\nevent: now\n');
  socket.write(requestFor(`/api/v1/groups/${values.group}/live`));
  socket.on('close', () => setTimeout(openPage, 1000, localAddress));
}

/** Prometheus reuses its connection. */
function openScraper(localAddress: string): () => void {
  let socket = open(localAddress, 'scrapes', 'HTTP/1.1 200');
  return () => {
    if (socket.destroyed) socket = open(localAddress, 'scrapes', 'HTTP/1.1 200');
    socket.write(requestFor('/metrics'));
  };
}

/** Load balancers open a connection for each check. */
function probe(path: string, localAddress: string): void {
  open(localAddress, 'probes', 'HTTP/1.1 ').write(requestFor(path, 'Connection: close\r\n'));
}

function requestFor(path: string, headers = ''): string {
  return `GET ${path} HTTP/1.1\r\nHost: ${host}\r\n${headers}\r\n`;
}

/** Counts the occurrences of `mark` in the responses. */
function open(localAddress: string, what: keyof typeof count, mark: string): Socket {
  const socket = connect({ host, port: Number(port), localAddress });
  socket.on('data', (chunk) => {
    for (let at = chunk.indexOf(mark); at !== -1; at = chunk.indexOf(mark, at + 1)) count[what] += 1;
  });
  return socket.on('error', () => undefined);
}
