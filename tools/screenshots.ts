// `npm run screenshots`: retakes the guide's screenshots of the live page, with groups that the real core supervises in
// a simulated cluster.

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { ROOT } from './root.js';
import type { World } from './simulator/world/world.js';
import { startHttpBed } from '../test/kit/monitor/http-bed.js';
import { NOW_UNIX_MS } from '../test/kit/monitor/sample-snapshot.js';
import { play, stage, type Scene, type Script } from '../test/kit/monitor/scenes.js';
import { startBrowser } from '../test/kit/browser.js';

const FOLDER = join(ROOT, 'docs/guides/page');

const loseHost = (world: World): void => world.network.cut(6);
const address = (n: number) => [{ address: `10.0.0.${n}` }];

const ONE = [play('telemetry', { master: 6, fault: loseHost, settings: { virtualAddresses: address(100) } })];

const FOUR = [
  ...ONE,
  play('billing', { master: 6, fault: loseHost, settings: { engine: 'postgres', virtualAddresses: address(101) } }),
  play('reports', { master: 6, servers: 2, fault: loseHost, settings: { engine: 'app' } }),
  play('sessions', { master: 7, fault: loseHost }),
];

const NAMES =
  `accounts audit billing cache carts catalog feeds geo invoices jobs limits mail orders prices queue reports
search sessions telemetry tokens`.split(/\s/);

const FAULTS: Readonly<Record<string, Script>> = {
  queue: { fault: (world) => [5, 6, 7].forEach((n) => (world.server(n).refusal = 'cannot-save')) },
  sessions: { fault: (world) => world.killServer(7) },
};

const TWENTY = NAMES.map((name, n) => {
  const settings = n % 4 === 0 ? { engine: 'postgres', virtualAddresses: address(100 + n) } : {};
  return play(name, { master: 5 + (n % 3), settings, ...FAULTS[name] });
}).map(withDeadWebhook);

function withDeadWebhook({ snapshot, ...scene }: Scene): Scene {
  const failure = { channel: 'webhook chat.example.org', monitor: snapshot.self, reason: 'connection refused' };
  return { ...scene, snapshot: { ...snapshot, notes: [...snapshot.notes, { kind: 'channelFailing', ...failure }] } };
}

interface Screenshot {
  readonly name: string;
  readonly scenes: readonly Scene[];
  readonly size?: { readonly width: number; readonly height: number };
  readonly colorScheme?: 'dark';
  readonly take: (page: Page) => Promise<Buffer>;
}

const wholePage = (page: Page): Promise<Buffer> => page.screenshot({ fullPage: true });

const PHONE = {
  size: { width: 390, height: 700 },
  colorScheme: 'dark',
  take: (page: Page) => page.screenshot(),
} as const;

const SCREENSHOTS: readonly Screenshot[] = [
  { name: 'failover', scenes: ONE, take: wholePage },
  { name: 'hosts', scenes: FOUR, size: { width: 1100, height: 400 }, take: wholePage },
  { name: 'many-groups', scenes: TWENTY, take: wholePage },
  { name: 'phone-1', scenes: ONE, ...PHONE },
  { name: 'phone-4', scenes: FOUR, ...PHONE },
  { name: 'phone-20', scenes: TWENTY, ...PHONE },
  {
    name: 'partition',
    scenes: ONE,
    take: (page) => page.locator('.card', { has: page.locator('.connectivity') }).screenshot(),
  },
  {
    name: 'switchover',
    scenes: [play('telemetry')],
    take: async (page) => {
      await page.click('summary');
      await page.click('text=Switch over to 10.0.0.6');
      await page.waitForSelector('text=would become');
      return page.locator('dialog').screenshot();
    },
  },
];

async function draw(browser: Browser, { scenes, size, colorScheme, take }: Screenshot): Promise<Buffer> {
  const bed = await startHttpBed({ lag: { lags: lagsOfAnHour } });
  stage(scenes, bed.supervisor);
  const page = await browser.newPage({
    viewport: size ?? { width: 1100, height: 600 },
    colorScheme: colorScheme ?? 'light',
    timezoneId: 'UTC',
  });
  await page.clock.setFixedTime(NOW_UNIX_MS);
  await page.goto(`http://${bed.host}:${bed.server.port}/`);
  await page.waitForSelector(scenes.length === 1 ? 'text=If a host fails' : '.grid');
  const png = await take(page);
  await page.close();
  await bed.server.close();
  return png;
}

/** A quiet hour, in which a replica fell behind for some minutes. */
function lagsOfAnHour(): ReadonlyMap<string, readonly (number | null)[]> {
  const lagAt = (n: number, place: number): number | null => {
    const usual = 30_000 * (1 + Math.sin(place / (5 + n)) * Math.sin(place / 17));
    // The master moved from host 6 to host 5 just now.
    if (n === 5 && place >= 358) return null;
    return Math.round(usual + (n === 7 && place > 220 && place < 240 ? (place - 220) * 20_000 : 0));
  };
  const samples = Array.from({ length: 360 }, (_, place) => place);
  return new Map([5, 7].map((n) => [`10.0.0.${n}:6379`, samples.map((place) => lagAt(n, place))]));
}

/** Reducing the palette shrinks the file to a third. */
function compressed(png: Buffer): Buffer {
  return execFileSync('pngquant', ['--speed', '1', '64', '-'], { input: png });
}

const browser = await startBrowser();
for (const screenshot of SCREENSHOTS) {
  writeFileSync(join(FOLDER, `${screenshot.name}.png`), compressed(await draw(browser, screenshot)));
}
await browser.close();
