import { connect, type Socket } from 'node:net';
import { parseArgs } from 'node:util';

/**
 * Watches one monitor: `audience.ts --group NAME ADDRESS:PORT`. 100 live pages stay open, there are 100 scrapes and 500
 * probes in a second. All answers are counted and dropped, so that the program costs this machine little. At SIGTERM it
 * prints an `AudienceReport`, and ends.
 */
const { values, positionals } = parseArgs({ allowPositionals: true, options: { group: { type: 'string' } } });
const [host = '', port = ''] = (positionals[0] ?? '').split(':');

/** What was answered. */
export interface AudienceReport {
  readonly seconds: number;
  /** Messages to all pages. */
  readonly pages: number;
  readonly scrapes: number;
  readonly probes: number;
}

const PAGES = 100;
/** Prometheus and load balancers run on so many hosts. */
const HOSTS = 10;
/** In each of these intervals there is one scrape, and five probes. */
const EVERY_MS = 10;
const PROBES = ['/primary', '/replica?lag=10MB', '/read-only', '/health', '/readiness'];

const count = { pages: 0, scrapes: 0, probes: 0 };
const beganAtMs = performance.now();
for (let n = 0; n < PAGES; n++) openPage(`127.71.1.${n + 1}`);
const scrapers = Array.from({ length: HOSTS }, (_, n) => openScraper(`127.71.2.${n + 1}`));
let intervals = 0;
setInterval(() => {
  // A late timer makes up for what it has missed.
  for (; intervals < (performance.now() - beganAtMs) / EVERY_MS; intervals++) {
    scrapers[intervals % HOSTS]?.();
    for (const path of PROBES) probe(path, `127.71.3.${1 + (intervals % HOSTS)}`);
  }
}, EVERY_MS);
process.on('SIGTERM', () => {
  const report: AudienceReport = { seconds: (performance.now() - beganAtMs) / 1000, ...count };
  process.stdout.write(JSON.stringify(report), () => process.exit());
});

/** Like a browser, it connects again when the connection ends. */
function openPage(localAddress: string): void {
  const socket = open(localAddress, 'pages', '\nevent: now\n');
  socket.write(requestFor(`/api/v1/groups/${values.group}/live`));
  socket.on('close', () => setTimeout(openPage, 1000, localAddress));
}

/** Prometheus keeps its connection. */
function openScraper(localAddress: string): () => void {
  let socket = open(localAddress, 'scrapes', 'HTTP/1.1 200');
  return () => {
    if (socket.destroyed) socket = open(localAddress, 'scrapes', 'HTTP/1.1 200');
    socket.write(requestFor('/metrics'));
  };
}

/** Load balancers make a connection for each check. */
function probe(path: string, localAddress: string): void {
  open(localAddress, 'probes', 'HTTP/1.1 ').write(requestFor(path, 'Connection: close\r\n'));
}

function requestFor(path: string, headers = ''): string {
  return `GET ${path} HTTP/1.1\r\nHost: ${host}\r\n${headers}\r\n`;
}

/** Counts how often the mark comes. */
function open(localAddress: string, what: keyof typeof count, mark: string): Socket {
  const socket = connect({ host, port: Number(port), localAddress });
  socket.on('data', (chunk) => {
    for (let at = chunk.indexOf(mark); at !== -1; at = chunk.indexOf(mark, at + 1)) count[what] += 1;
  });
  return socket.on('error', () => undefined);
}
